using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Scenarios that once went wrong. Unlike a seed, a script stays the same scenario when the code changes.</summary>
internal static class Scripts
{
    public static SortedDictionary<string, Func<NodeWorld, Task>> All { get; } = new(StringComparer.Ordinal)
    {
        ["seed-restart"] = On(new(3, Seeds: 1), static cluster => RestartSeedAsync(cluster, seconds: 8)),
        ["seed-with-new-disk"] = On(new(3, Seeds: 1, Directories.All), static cluster => RestartSeedAsync(cluster, seconds: 300)),
        ["seed-back-before-suspicion"] = On(new(2, Seeds: 1), ReplaceSeedAtOnceAsync),
        ["recovery-beside-slow-store"] = On(new(3, Seeds: 3, Directories.All), RecoverBesideSlowStoreAsync),
        ["recovery-from-late-voter"] = On(EmptyVoters.Four, EmptyVoters.AwaitLastDiskAsync),
        ["recovery-without-any-copy"] = On(EmptyVoters.Four, static cluster => EmptyVoters.LoseAllCopiesAsync(cluster, returning: 3)),
        ["succession-without-any-copy-in-memory"] = On(new(4, Seeds: 3), static cluster => EmptyVoters.LoseMemoriesAsync(cluster, returning: 2)),
        ["succession-beside-two-workers"] = On(new(5, Seeds: 3), static cluster => EmptyVoters.LoseMemoriesAsync(cluster, returning: 3)),
        ["restarts-with-unset-clock"] = On(new(3, Seeds: 3), RestartWithUnsetClockAsync),
        ["client-outlives-refuters"] = On(new(5, Seeds: 1, Directories.All), LoseRefutersBesideClientsAsync),
        ["client-outlives-accuser"] = On(new(4, Seeds: 3), LoseAccuserBesideClientAsync),
        ["client-outlives-clock"] = On(new(1, Seeds: 1, Directories.All), SetClockBackBesideClientAsync),
        ["cut-link"] = On(new(3, Seeds: 3), static cluster => cluster.Faults.CutAsync([1], [2], 30)),
        ["cut-link-one-way"] = On(new(3, Seeds: 3), static cluster => cluster.Faults.CutAsync([1], [2], 30, isOneWay: true)),
        ["firewall-rejects-all-but-one"] = On(Firewalls.Eight, Firewalls.RejectAllButOneAsync),
        ["sign-of-life"] = On(new(3, Seeds: 1), Firewalls.PauseThenCrashAsync),
        ["delays-around-cuts"] = On(new(3, Seeds: 3), CutDelays.PlayAsync),
        ["forgotten-between-two"] = On(new(2, Seeds: 1), ForgottenConnections.CallMembersAsync),
        ["forgotten-between-voters"] = On(new(3, Seeds: 3), ForgottenConnections.CallMembersAsync),
        ["forgotten-without-udp"] = On(new(3, Seeds: 3) { IsTcpOnly = true }, ForgottenConnections.CallMembersAsync),
        ["forgotten-client-of-one"] = On(new(1, Seeds: 1), ForgottenConnections.CallFromClientAsync),
        ["forgotten-client-of-three"] = On(new(3, Seeds: 3), ForgottenConnections.CallFromClientAsync),
        ["forgotten-cache"] = On(new(3, Seeds: 3), ForgottenConnections.UseCacheAsync, AddCache),
        ["stalled-client-of-three"] = On(new(3, Seeds: 3), StalledConnections.SendFromClientAsync),
        ["stalled-stream-of-client"] = On(new(3, Seeds: 3), StalledConnections.KeepStreamOfClientAsync),
        ["stalled-between-two"] = On(
            new(2, Seeds: 1),
            StalledConnections.SendFromMemberAsync,
            static services => services.Configure<GossipOptions>(static options => options.SilenceTimeout = TimeSpan.FromSeconds(30))),
        ["stream-through-silences"] = On(
            new(3, Seeds: 3),
            ForgottenConnections.KeepStreamAsync,
            static services => services.Configure<GossipOptions>(static options => options.SilenceTimeout = TimeSpan.FromSeconds(30))),
        ["silo-without-connections"] = On(new(2, Seeds: 1) { HasSiloPorts = true }, static cluster => new DeliveryAlarms(cluster).PlayAsync()),
        ["unlisted-silo-in-partition"] = static world => new SiloScenario(world, bug: null).IsolateUnlistedSiloAsync(),
        ["silo-starts-beside-clients"] = static world => new SiloScenario(world, bug: null).StartBesideClientsAsync(),
        ["client-copy-lists-dead-silo"] = static world => new SiloScenario(world, bug: null).SendWithLateCopyAsync(),
        ["client-vanished"] = On(new(3, Seeds: 3), VanishedClient.PlayAsync),
        ["client-backlog"] = OverloadScenario.PlayClientBacklogAsync,
        ["burst-beside-long-calls"] = OverloadScenario.PlayCrowdedSlotsAsync,
        ["past-clients"] = On(new(1, Seeds: 1), Visits.PlayAsync),
        ["ordinary-life"] = EmptyDirectories.LiveAsync,
        ["all-disks-lost"] = EmptyDirectories.LoseAllAsync,
        ["two-disks-lost"] = On(Copies.Three, EmptyDirectories.RecoverAsync),
        ["two-disks-lost-with-seeds"] = On(Copies.Three with { Founding = TableFounding.Seeds }, EmptyDirectories.LoseTwoWithSeedsAsync),
        ["one-to-three"] = On(new(1, Seeds: 1, Directories.All), EmptyDirectories.GrowWhileDownAsync),
        ["empty-directory-beside-workers"] = On(new(3, Seeds: 3), EmptyDirectories.WaitBesideWorkersAsync),
        ["one-of-two-disks-lost"] = On(TwoDisks.Pair, TwoDisks.LoseOneOfTwoAsync),
        ["only-voter-returns"] = On(Copies.Three, ReturningVoter.AfterShrinkingAsync),
        ["only-voter-returns-to-workers"] = On(new(1, Seeds: 1, Directories.All), ReturningVoter.BesideWorkersAsync),
        ["stop-together"] = On(Copies.Three, ThreeVoters.ResumeWithAnyTwoAsync),
        ["stop-together-beside-writer"] = On(Copies.Three, ThreeVoters.WriteWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["stop-together-beside-drain"] = On(Copies.Three, ThreeVoters.DrainWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["stop-together-of-two"] = On(TwoDisks.Pair, ThreeVoters.WriteWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["stop-in-turn"] = On(Copies.Three, TwoDisks.SaveInTurnAsync, ThreeVoters.AddLastWriter),
        ["stop-two-of-three"] = On(Copies.Three, TwoDisks.StopTwoOfThreeAsync, ThreeVoters.AddLastWriter),
        ["stop-some-of-three"] = On(Copies.Three, TwoDisks.StopSomeAsync, ThreeVoters.AddLastWriter),
        ["stop-some-of-five"] = On(new(5, Seeds: 3, Directories.All), TwoDisks.StopSomeAsync, ThreeVoters.AddLastWriter),
        ["worker-beside-two-disks"] = On(TwoDisks.Pair, TwoDisks.JoinFewDisksAsync),
        ["workers-stop-last"] = On(Copies.Three, TwoDisks.StopWorkersLastAsync),
        ["entries-without-directories"] = On(new(3, Seeds: 3), TwoDisks.WriteWithoutDirectoriesAsync),
        ["lock-through-full-restart"] = On(new(3, Seeds: 3), FullRestarts.HoldLockMeanwhileAsync),
        ["lock-through-restart-of-one"] = On(new(1, Seeds: 1), FullRestarts.HoldLockMeanwhileAsync),
        ["client-lock"] = On(new(1, Seeds: 1), FullRestarts.CutHolderOffAsync),
        ["lock-outlives-silence"] = On(new(3, Seeds: 3), FullRestarts.KeepLockWhileStoreLivesAsync),
        ["lock-outlives-restart"] = On(new(3, Seeds: 3, Directories.All), FullRestarts.KeepLockThroughRestartAsync),
        ["first-lock"] = On(new(3, Seeds: 3), FullRestarts.TakeFirstLockAsync),
        ["client-lock-of-three"] = On(new(3, Seeds: 3), FullRestarts.CutHolderOffAsync),
        ["seeds-restart"] = On(new(5, Seeds: 3), SecondTables.RestartSeedsAsync),
        ["one-seed-cut"] = On(new(4, Seeds: 1), SecondTables.RestartOnlySeedAsync),
        ["one-seed-cut-of-two"] = On(new(2, Seeds: 1), SecondTables.RestartOnlySeedAsync),
        ["straggler-wakes"] = On(new(4, Seeds: 3), SecondTables.WakeStragglerAsync),
        ["single-founder-cut"] = On(new(3, Seeds: 3), SecondTables.RestartSingleFounderAsync),
        ["second-cache"] = On(new(3, Seeds: 3), CacheBeginnings.RestartBehindCutAsync, AddCache),
        ["first-cache"] = On(new(3, Seeds: 3), CacheBeginnings.StartFirstAsync, AddCache),
        ["crowded-cache"] = On(new(2, Seeds: 1, Directories.All) { Crowd = 2 }, CacheBeginnings.ReplaceFirstMachineAsync, AddCache),
        ["crowded-cache-of-four"] = On(new(4, Seeds: 1, Directories.All) { Crowd = 4 }, CacheBeginnings.ReplaceFirstMachineAsync, AddCache),
        ["old-copy-in-stall"] = On(Copies.Three, Coincidences.BootOldCopyInStallAsync),
        ["late-copy-after-proxy-crash"] = On(Copies.Three, Coincidences.CrashProxyBeforeLateCopyAsync),
        ["restart-after-removal"] = On(Copies.Three, Coincidences.RestartAfterRemovalAsync),
        ["expiry-outage"] = On(Copies.Three, Coincidences.ExpireInOutageAsync),
        ["expiry-outage-of-one"] = On(new(1, Seeds: 1, Directories.All), Coincidences.ExpireInOutageAsync),
        ["second-killed"] = On(new(1, Seeds: 1, Directories.All), Coincidences.KillStartingSiloAsync),
        ["voters-in-memory-restart"] = Coincidences.RestartVotersInMemoryAsync,
        ["crowded-machine"] = On(Zones.Crowded, Zones.LoseCrowdedMachineAsync),
        ["pods-stop-together-through-zero"] = On(ThreeVoters.StatefulSet with { MinVoters = 1 }, ThreeVoters.ShrinkThroughZeroAsync),
        ["recovery-without-directories"] = On(new(3, Seeds: 3), EmptyDirectories.RecoverWithoutDirectoriesAsync),
        ["intact-disk-last"] = EmptyDirectories.BootIntactDiskLastAsync,
        ["shutdown-into-memory"] = On(new(3, Seeds: 3), Shutdowns.LoseVotesInMemoryAsync),
        ["shutdown-loses-new-voter"] = On(Copies.Three, Shutdowns.LoseNewVoterAsync),
        ["shutdown-awaits-new-voter"] = On(Copies.Three, Shutdowns.AwaitNewVoterAsync),
        ["shutdown-awaits-spare"] = On(Copies.Three, Shutdowns.AwaitSpareWithoutCopyAsync),
        ["min-voters-any-two-resume"] = On(ThreeVoters.Machines, ThreeVoters.ResumeWithAnyTwoAsync),
        ["min-voters-all-stop"] = On(ThreeVoters.Machines, ThreeVoters.WriteWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["min-voters-drain-hook"] = On(ThreeVoters.Machines, ThreeVoters.DrainWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["min-voters-roll-beside-drained"] = On(ThreeVoters.Machines, ThreeVoters.RollBesideDrainedAsync),
        ["min-voters-endless-drain"] = On(ThreeVoters.Machines, ThreeVoters.StopBesideEndlessDrainAsync),
        ["min-voters-advice-in-partition"] = On(ThreeVoters.Machines, ThreeVoters.AdviseInPartitionAsync),
        ["min-voters-stop-beside-cordon"] = On(ThreeVoters.Machines, ThreeVoters.StopBesideCordonAsync),
        ["min-voters-replaced-beside-unmounted"] = On(ThreeVoters.Machines, ThreeVoters.ReplaceBesideUnmountedAsync),
        ["min-voters-down-to-one"] = On(ThreeVoters.Machines, ThreeVoters.ScaleToOneAsync),
        ["pods-min-voters-all-stop"] = On(ThreeVoters.StatefulSet, ThreeVoters.WriteWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["pods-min-voters-drain-hook"] = On(ThreeVoters.StatefulSet, ThreeVoters.DrainWhileAllStopAsync, ThreeVoters.AddLastWriter),
        ["pods-min-voters-through-zero"] = On(ThreeVoters.StatefulSet, ThreeVoters.ShrinkThroughZeroAsync),
        ["zones-through-rollout"] = On(Zones.Six, Zones.RollAndCutAsync),
        ["zones-with-workers"] = On(Zones.SeedsInOne, Zones.AddWorkersAsync),
        ["zones-with-workers-and-directories"] = On(Zones.SeedsInOneWithInit, Zones.AddWorkersAsync),
        ["zones-with-workers-without-votes"] = On(Zones.SeedsInOne, Zones.AddWorkersWithoutVotesAsync),
        ["zones-after-outage"] = On(Zones.Six, Zones.LoseZoneAsync),
        ["coordinator-far"] = static world => SickCoordinators.SlowDownAsync(world, new(RoundTripMs: 240, Mbit: 1000), size: 100),
        ["coordinator-narrow"] = static world => SickCoordinators.SlowDownAsync(world, new(RoundTripMs: 2, Mbit: 10), size: 400_000),
        ["coordinator-outruns-voter"] = static world => SickCoordinators.OutrunVoterAsync(world, mbit: 25, laggingMbit: 10),
        ["coordinator-outruns-voter-on-narrow-links"] = static world => SickCoordinators.OutrunVoterAsync(world, mbit: 10, laggingMbit: 4),
        ["coordinator-vanishes"] = static world => SickCoordinators.VanishAsync(world, voters: 1),
        ["coordinator-and-next-vanish"] = static world => SickCoordinators.VanishAsync(world, voters: 2),
        ["coordinator-pauses-beside-client"] = SickCoordinators.PauseBesideClientAsync,
        ["reads-after-outage"] = ReturningLinks.ReadAsync,
        ["change-reaches-voter-after-outage"] = ReturningLinks.DelayChangeAsync,
        ["holder-pauses-behind-cut-link"] = PausingVoters.StarveHolderAsync,
        ["coordinator-pauses-during-own-write"] = PausingVoters.PauseCoordinatorAsync,
        ["voter-works-while-it-stops"] = StoppingVoters.FinishWorkAsync,
        ["voter-works-while-it-stops-on-fast-link"] = StoppingVoters.FinishWorkOnFastLinkAsync,
        ["quorum-returns-without-spares"] = On(ReturningQuorum.Five, ReturningQuorum.LoseSparesAsync),
        ["past-members"] = FormerMembers.PlayAsync,
        ["slow-broadcast"] = SlowTransfers.BroadcastAsync,
        ["slow-write-during-upload"] = SlowTransfers.WriteDuringUploadAsync,
        ["slow-save-then-clear"] = SlowTransfers.SaveThenClearAsync,
        ["lagging-voter"] = LaggingVoter.PlayAsync,
        ["slow-parts"] = SlowTransfers.SendInPartsAsync,
        ["same-voters-after-cut-link"] = On(new(5, Seeds: 1), ReplaceVoterBehindCutsAsync),
        ["third-voter-fails-before-store-follows"] = On(BriefVoters.Two, BriefVoters.GrowAsync),
        ["spare-voter-fails-before-store-follows"] = On(BriefVoters.Four, BriefVoters.ReplaceAsync),
        ["client-through-rolling-update"] = On(new(3, Seeds: 3), Subscribers.RollBesideClientAsync),
        ["client-while-most-members-stop"] = On(new(7, Seeds: 1), Subscribers.StopMostMembersAsync),
        ["publisher-before-seed"] = On(new(1, Seeds: 1, Directories.All), Subscribers.PublishBeforeJoiningAsync),
        ["client-between-two-clusters"] = On(new(3, Seeds: 0, Directories.All), Subscribers.PublishBeforeMergeAsync),
        ["client-outlives-cluster"] = On(new(3, Seeds: 1), ReplaceAllBesideClientAsync),
        ["site-outlives-seed"] = On(new(1, Seeds: 1), ReplaceAllBesideSiteAsync),
        ["site-outlives-cluster"] = On(new(3, Seeds: 0), ReplaceAllBesideSiteAsync),
        ["site-outlives-pods"] = On(Pods.Of(3), ReplaceAllBesideSiteAsync),
        ["site-remembers-cut-off-voters"] = On(new(3, Seeds: 0), ReplaceCutOffBesideSiteAsync),
        ["site-remembers-cut-off-disks"] = On(new(3, Seeds: 0, Directories.All), ReplaceCutOffBesideSiteAsync),
        ["worker-restarts-beside-empty-list"] = On(
            new(3, Seeds: 0, Directories.All) { Founding = TableFounding.Seeds }, RestartWorkerBesideEmptyListAsync),
        ["recovery-on-new-node"] = On(new(2, Seeds: 0, Directories.All), RecoverOnNewNodeAsync),
        ["advice-beside-damaged-log"] = static world => AdviseBesideDamagedLogAsync(world, new(2, Seeds: 2)),
        ["advice-beside-store-without-table"] = On(new(1, Seeds: 0, Directories.All), AdviseBesideStoreWithoutTableAsync),
        ["advice-on-new-node"] = AdviseNewNodeAsync,
        ["cache-through-rolling-update"] = On(new(3, Seeds: 3), RollWithCacheAsync, AddCache),
        ["slow-disks"] = On(Copies.Three, SlowDisks.PlayAsync),
        ["paused-writer"] = On(new(1, Seeds: 1, Directories.All), SlowDisks.PauseDuringFlushAsync),
        ["copy-of-running-machine"] = On(Copies.Three, Copies.CopyRunningAsync),
        ["copy-of-machine-that-is-no-seed"] = On(Copies.Three with { Seeds = 1 }, Copies.CopyRunningAsync),
        ["copy-behind-cut"] = On(Copies.Three, Copies.StartBehindCutAsync),
        ["copy-while-original-is-off"] = On(Copies.Three, Copies.StartWhileOriginalIsOffAsync),
        ["old-machine-boots"] = On(Copies.Three with { Seeds = 2 }, MovedDirectories.PlayAsync),
        ["old-and-new-boot"] = On(Copies.Three with { Seeds = 2 }, MovedDirectories.PlayBootsTogetherAsync),
        ["old-and-new-boot-without-table"] = MovedDirectories.PlayWithoutTableAsync,
        ["old-and-new-boot-with-only-lock-store"] = MovedDirectories.PlayWithOnlyLockStoreAsync,
        ["old-and-new-boot-without-data"] = MovedDirectories.PlayWithoutDataAsync,
        ["reattached"] = On(Copies.Three with { Seeds = 0 }, SharedVolumes.ReattachEachAsync),
        ["reattached-of-two"] = On(new(2, Seeds: 0, Directories.All), SharedVolumes.ReattachEachAsync),
        ["reattached-while-store-opens"] = On(new(2, Seeds: 0, Directories.All), SharedVolumes.ReattachWhileStoreOpensAsync),
        ["reattached-before-first-vote"] = On(new(1, Seeds: 0, Directories.All) { Founding = TableFounding.Seeds }, SharedVolumes.ReattachBeforeFirstVoteAsync),
        ["reattached-while-alone"] = SharedVolumes.ReattachWhileAloneAsync,
        ["reattached-and-moved"] = On(Copies.Three with { Seeds = 0 }, SharedVolumes.ReattachAndMoveAsync),
        ["start-first-share"] = On(new(1, Seeds: 0, Directories.All), SharedVolumes.StartSuccessorFirstAsync),
        ["old-machine-behind-cut"] = On(Copies.Three with { Seeds = 2 }, Copies.RefuseWithoutProofAsync),
        ["copies-of-template"] = On(new(1, Seeds: 1, Directories.All), Copies.StartTemplatesAsync),
        ["node-id-twice"] = On(Copies.Three with { IsNumbered = true }, Copies.ConfigureIdTwiceAsync),
        ["node-id-twice-at-once"] = On(Copies.Three, Copies.StartIdTwiceAtOnceAsync),
        ["node-id-in-surge"] = On(new(3, Seeds: 1) { IsNumbered = true }, Copies.SurgeAsync),
        ["node-id-in-surge-with-volumes"] = On(Copies.Three with { Seeds = 0, IsNumbered = true }, Copies.SurgeBesideLeavingAsync),
        ["volume-at-new-address"] = On(Copies.Three with { Seeds = 0 }, Copies.MoveVolumeAsync),
        ["volume-at-new-address-in-patient-cluster"] = On(
            Copies.Three with { Seeds = 0 },
            Copies.MoveVolumeAsync,
            static services => services.Configure<GossipOptions>(static options => options.SilenceTimeout = TimeSpan.FromSeconds(30))),
        ["silences-of-three"] = On(new(3, Seeds: 3), Silences.PlayAsync),
        ["absence-by-pause"] = On(Absences.Five, Absences.PauseAsync),
        ["absence-by-cut"] = On(Absences.Five, static cluster => Absences.CutAsync(cluster, isOneWay: false)),
        ["absence-by-deafness"] = On(Absences.Five, static cluster => Absences.CutAsync(cluster, isOneWay: true)),
        ["absence-by-restarts"] = On(Absences.Five, Absences.RestartEachAsync),
        ["pods-of-two-releases"] = On(Pods.Of(3), TwoReleases.PlayAsync),
        ["pods-lose-two-of-three"] = On(Pods.Of(3), Pods.LoseMajorityAsync),
        ["pods-lose-voter-of-two"] = On(Pods.Of(2), Pods.LoseMajorityAsync),
        ["pods-lose-new-successor"] = On(Pods.Of(5), Pods.LoseCreatorAsync),
        ["pods-lose-three-of-four"] = On(Pods.Of(4), Pods.LoseAllButOneAsync),
        ["pods-lose-eight-of-nine"] = On(Pods.Of(9), Pods.LoseAllButOneAsync),
        ["pods-last-copy-stops"] = On(Pods.Of(4), Pods.StopLastCopyAsync),
        ["pods-last-copy-stops-beside-cut"] = On(Pods.Of(4), Pods.StopLastCopyBesideCutAsync),
        ["pods-lose-all-copies"] = On(Pods.Of(1), Pods.LoseAllCopiesAsync),
        ["pods-stuck-and-two-crash"] = On(Pods.Of(3), static cluster => Pods.CrashBesideStuckPodAsync(cluster, isReplaced: false)),
        ["pods-stuck-and-two-are-lost"] = On(Pods.Of(3), static cluster => Pods.CrashBesideStuckPodAsync(cluster, isReplaced: true)),
        ["pods-stuck-and-only-one-crashes"] = On(Pods.Of(1), static cluster => Pods.CrashBesideStuckPodAsync(cluster, isReplaced: false)),
        ["pods-policy-forgets-gossip"] = On(Pods.Of(3), Pods.RestartBehindPolicyAsync),
        ["pods-policy-without-silos"] = On(Pods.Of(3) with { HasSiloPorts = false }, Pods.RestartBehindPolicyAsync),
        ["pods-policy-rejects-voters"] = On(Pods.Of(3), Pods.RejectVotersAsync),
        ["pods-service-not-headless"] = On(Pods.Of(3) with { Directories = Directories.All }, WrongServices.ListVirtualAddressAsync),
        ["pods-service-without-pods"] = On(Pods.Of(1), WrongServices.FailLookupsAsync),
        ["pods-one-replica"] = On(Pods.Of(1), DemandHealthyAsync),
        ["pods-scale-through-zero"] = On(Pods.Of(3), Pods.ScaleThroughZeroAsync),
        ["pods-shrink-while-starved"] = On(Pods.Of(30), static cluster => Shrinking.ShrinkAsync(cluster, spread: 3, work: 9, stall: 0.3)),
        ["pods-shrink-with-slow-rounds"] = On(
            Pods.Of(8),
            static cluster => Shrinking.ShrinkAsync(cluster, spread: 0.5, work: 0.1, stall: 1.2),
            static services => services.Configure<GossipOptions>(static options => options.StopTimeout = TimeSpan.FromSeconds(25))),
        ["pods-cut-before-listed"] = On(Pods.Of(1), static cluster => Pods.CutBeforeListedAsync(cluster, lag: 30)),
        ["pods-advice-beside-damaged-log"] = static world => AdviseBesideDamagedLogAsync(world, Pods.Of(1)),
        ["pods-deleted-by-force"] = On(Pods.Of(3), Pods.DeleteByForceAsync),
        ["pods-all-deleted-by-force"] = On(Pods.Of(1), Pods.DeleteAllByForceAsync),
        ["pods-with-volumes"] = On(Pods.Of(3) with { Directories = Directories.All }, Pods.AwaitVotersAsync),
        ["pods-without-option"] = On(new(3, Seeds: 0), Pods.AwaitVotersAsync),
        ["pods-injected-lag"] = Pods.FindsInjectedBug(Pods.Of(1), static cluster => Pods.CutBeforeListedAsync(cluster, lag: 60)),
        ["pods-injected-health-list"] = Pods.FindsInjectedBug(Pods.Of(3), Pods.ListOnlyReachableAsync),
        ["succession-after-earlier-death"] = On(new(3, Seeds: 0), Pods.KillAfterEarlierDeathAsync),
        ["last-copy-stops-beside-seeds"] = On(new(3, Seeds: 3), Pods.StopLastCopyAsync),
        ["loss-after-clean-stop"] = On(new(4, Seeds: 0, Directories.All), Pods.LoseOneAfterCleanStopAsync),
        ["stateful-set-through-zero"] = On(new(3, Seeds: 0, Directories.All) { IsNumbered = true }, Pods.ShrinkSetThroughZeroAsync),
        ["laptop-voter-killed"] = On(Laptop.Two, Laptop.KillVoterAsync),
        ["laptop-voter-paused-and-killed"] = On(Laptop.Two, Laptop.PauseAndKillVoterAsync),
        ["laptop-several-successions"] = On(Laptop.Two, Laptop.KillEachVoterAsync),
        ["laptop-firewall"] = On(Laptop.Two, Laptop.RejectAsync),
        ["laptop-forwarded-port"] = Laptop.EndForwarderAsync,
        ["laptop-voter-with-directory"] = On(Laptop.Two with { Directories = Directories.All }, Laptop.RestartDurableVoterAsync),
        ["laptop-paused-survivor"] = On(Laptop.Two, Laptop.PauseSurvivorAsync),
    };

    /// <summary>Scenarios that still fail. Each shows a <see cref="KnownLimit"/>, and moves to <see cref="All"/> with its fix.</summary>
    public static SortedDictionary<string, Func<NodeWorld, Task>> Open { get; } = new(StringComparer.Ordinal)
    {
        ["outages-in-succession"] = ReturningLinks.RepeatOutageAsync,
        ["reattached-last-member"] = SharedVolumes.ReattachLastMemberAsync,
        ["old-machine-beside-lone-copy"] = MovedDirectories.PlayWithoutMembersAsync,
        ["pods-restart-before-listed"] = On(Pods.Of(1), Pods.RestartBeforeListedAsync),
        ["old-machine-of-only-voter-boots"] = On(Pods.Of(1) with { Directories = Directories.All }, MovedDirectories.PlayWithLateListAsync),
    };

    private static void AddCache(IServiceCollection services) => services.AddGossipCache();

    /// <summary>Plays a scenario on a settled cluster, which must work afterwards without a person.</summary>
    private static Func<NodeWorld, Task> On(Layout layout, Func<Deployment, Task> scenario, Action<IServiceCollection>? addServices = null) => async world =>
    {
        var cluster = await Deployment.StartAsync(world, layout, addServices);
        await world.PassAsync(6);
        await scenario(cluster);
        await Recovery.DemandWorkingAsync(cluster);
    };

    private static async Task DemandHealthyAsync(Deployment cluster)
    {
        if (await cluster[0].Process.CheckHealthAsync() is { Status: not HealthStatus.Healthy } health)
        {
            throw new ViolationException("health", $"{cluster[0]} is {health.Status}: {health.Description}");
        }
    }

    private static async Task RestartSeedAsync(Deployment cluster, double seconds)
    {
        await cluster.StopAsync(cluster[0]);
        cluster.Replace(cluster[0]);
        cluster.IsIdle = true;
        await cluster.World.PassAsync(seconds);
        await cluster.StartAsync(cluster[0]);
    }

    private static async Task ReplaceSeedAtOnceAsync(Deployment cluster)
    {
        await RestartSeedAsync(cluster, seconds: 1); // the other node becomes the voter
        for (var round = 0; round < 20; round++)
        {
            await cluster.World.PassAsync(4);
            await cluster.CrashAsync(cluster[0]);
            cluster.Replace(cluster[0]);
            await cluster.StartAsync(cluster[0]);
        }
    }

    /// <summary>A machine without a battery starts in 1970.</summary>
    private static async Task RestartWithUnsetClockAsync(Deployment cluster)
    {
        cluster.World.ClockSkews[cluster[0].Machine] = DateTimeOffset.UnixEpoch - cluster.World.Time.GetUtcNow();
        for (var round = 0; round < 3; round++)
        {
            await cluster.CrashAndStartAsync([cluster[0]], isReplaced: false);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>The only member returns with a lower generation, after the client has forgotten it.</summary>
    private static async Task SetClockBackBesideClientAsync(Deployment cluster)
    {
        cluster.StartClient();
        foreach (var hours in new[] { 1, 0 })
        {
            await cluster.CrashAsync(cluster[0]);
            cluster.World.ClockSkews[cluster[0].Machine] = TimeSpan.FromHours(hours);
            await cluster.World.PassAsync(5);
            await cluster.StartAsync(cluster[0]);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>Clients hear of deaths from members behind a cut, which end before the accused learn of that.</summary>
    private static async Task LoseAccuserBesideClientAsync(Deployment cluster)
    {
        Enumerable.Range(0, 6).ToList().ForEach(_ => cluster.StartClient());
        await cluster.World.PassAsync(3);
        var accuser = cluster[0];
        cluster.DeleteByForce(accuser);
        var cut = cluster.CutOffAsync([accuser], 21);
        await cluster.World.PassAsync(20);
        await Task.WhenAll(cluster.CrashAsync(accuser), cut);
    }

    /// <summary>The clients reach both sides of a partition, so only they hear how the far side refutes its death. That side then crashes.</summary>
    private static async Task LoseRefutersBesideClientsAsync(Deployment cluster)
    {
        var clients = Enumerable.Range(0, 6).Select(_ => cluster.StartClient()).ToList();
        await cluster.World.PassAsync(3);
        List<Instance> far = [.. cluster.Wanted.Skip(2)];
        var ids = far.ConvertAll(static instance => instance.Node.Id);
        var cut = cluster.CutOffAsync(far, 15);
        await cluster.World.PassAsync(14);
        await Task.WhenAll([.. far.Select(cluster.CrashAsync), cut]);

        await cluster.World.PassAsync(20);
        if (clients.Find(client => client.Node.View.Present.Any(member => ids.Contains(member.Id))) is { } misled)
        {
            throw new ViolationException("recovery", $"{misled} still lists a member that has crashed");
        }

        await Task.WhenAll(far.Select(cluster.StartAsync));
    }

    private static async Task RecoverBesideSlowStoreAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        cluster.Replace(cluster[0]);
        cluster.Replace(cluster[1]);
        cluster[2].Disk!.OpeningTime = TimeSpan.FromSeconds(40);
        await cluster.ScaleAsync(3);
        await cluster.World.PassAsync(10);
        await new Operator(cluster).RepairAsync();
    }

    private static async Task ReplaceVoterBehindCutsAsync(Deployment cluster)
    {
        var cut = cluster.Faults.CutAsync([1], [4], 25);
        cluster[1].IsWanted = false;
        await cluster.CrashAsync(cluster[1]);
        await cut;
    }

    /// <summary>The client finds the new cluster at the seed's address, and no member knows the other old ones.</summary>
    private static async Task ReplaceAllBesideClientAsync(Deployment cluster)
    {
        var client = cluster.StartClient();
        await cluster.World.PassAsync(3);
        var pause = cluster.Faults.PauseAsync(client, 4);
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        cluster.Instances.ForEach(cluster.Replace);
        await Task.WhenAll(cluster.ScaleAsync(3), pause);
    }

    /// <summary>To a front end, silos that are cut off look like crashed ones. Only its memory keeps their replacements from a second table.</summary>
    private static async Task ReplaceCutOffBesideSiteAsync(Deployment cluster)
    {
        var site = cluster.StartSite();
        await cluster.World.PassAsync(3);
        var old = cluster.Wanted;
        var cut = cluster.Faults.CutAsync([1, 2, 3], [site.Machine, 5, 6, 7], seconds: 60);
        await cluster.World.PassAsync(20);
        old.ForEach(cluster.DeleteByForce);
        await cut;
        await cluster.World.PassAsync(40);

        var first = await old[0].Node.GetTableStatusAsync();
        var latest = await cluster[0].Node.GetTableStatusAsync();
        if (latest.Incarnation != first.Incarnation)
        {
            throw new ViolationException("one-table", "new silos have a table of their own beside voters that still run");
        }

        await Task.WhenAll([site.StopAsync(), .. old.Select(cluster.StopAsync)]);
    }

    /// <summary>
    /// A worker restarts while no silo runs, so its seed provider lists nobody. New silos must still learn of the table on the worker's disk.
    /// </summary>
    private static async Task RestartWorkerBesideEmptyListAsync(Deployment cluster)
    {
        var disk = cluster.World.CreateDisk();
        var worker = cluster.StartUnlisted(disk, votes: true);
        await cluster.World.PassAsync(3);
        var first = await worker.Node.GetTableStatusAsync();
        await worker.StopAsync();
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        await cluster.ScaleAsync(0);
        cluster.Instances.ForEach(cluster.Replace);
        worker = cluster.StartUnlisted(disk, votes: true);
        await cluster.World.PassAsync(cluster.World.Between(10, 15));

        await cluster.ScaleAsync(cluster.Layout.Nodes);
        await cluster.World.PassAsync(20);

        if ((await cluster[0].Node.GetTableStatusAsync()).Incarnation != first.Incarnation)
        {
            throw new ViolationException("one-table", "new silos have a table of their own beside a worker that remembers one");
        }

        await Task.WhenAll([worker.StopAsync(), .. cluster.Instances.Select(cluster.StopAsync)]);
        cluster.Instances.ForEach(cluster.Replace);
        await cluster.ScaleAsync(cluster.Layout.Nodes);
    }

    /// <summary>A front end outlives all silos, and must then use the table of the new ones.</summary>
    private static async Task ReplaceAllBesideSiteAsync(Deployment cluster)
    {
        var site = cluster.StartSite();
        await cluster.World.PassAsync(3);
        foreach (var end in new[] { cluster.StopAsync, cluster.CrashAsync })
        {
            await site.Node.Table.ReadAllAsync();
            await Task.WhenAll(cluster.Instances.Select(end));
            cluster.Instances.ForEach(cluster.Replace);
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await cluster.World.PassAsync(40);
            if (end == cluster.CrashAsync && cluster.Layout is { IsListedByPlatform: true, ListsAll: false })
            {
                // Nothing proves that voters at other addresses have ended, so no second table may arise until all nodes stop.
                if ((await cluster[0].Node.GetTableStatusAsync()).HasQuorum)
                {
                    throw new ViolationException("one table", "new silos went on without the voters that the site knows");
                }

                await Task.WhenAll([site.StopAsync(), .. cluster.Instances.Select(cluster.StopAsync)]);
                await cluster.ScaleAsync(cluster.Layout.Nodes);
                site = cluster.StartSite();
            }

            await cluster.World.PassAsync(10);
            var (own, theirs) = (await site.Node.GetTableStatusAsync(), await cluster[0].Node.GetTableStatusAsync());
            if (!own.HasQuorum || own.Incarnation != theirs.Incarnation)
            {
                throw new ViolationException("progress", $"the site: {own.Diagnosis} A silo: {theirs.Diagnosis}");
            }
        }

        await site.StopAsync();
    }

    /// <summary>One of two voters is lost, and no running node has seen it.</summary>
    private static async Task RecoverOnNewNodeAsync(Deployment cluster)
    {
        var voter = cluster[(await cluster[0].Node.GetTableStatusAsync()).IsVoter ? 0 : 1];
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        cluster.Replace(voter);
        await cluster.ScaleAsync(2);
        await cluster.World.PassAsync(10);
        cluster.Registers.OnOperator();
        await voter.Node.RecoverAsync();
    }

    /// <summary>All voters are lost. Only the seed remembers them, on a disk that has never voted.</summary>
    private static async Task AdviseNewNodeAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, new(3, Seeds: 1, Directories.All));
        await world.PassAsync(6);
        await cluster.CrashAndStartAsync([cluster[0], cluster[2]], isReplaced: true);
        await world.PassAsync(4);
        await Task.WhenAll(cluster.CrashAndStartAsync([cluster[0]], isReplaced: false), cluster.CrashAndStartAsync(cluster.Instances[1..], isReplaced: true));
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>The only copy of the table is damaged. The other nodes are new, and wait for its node to agree to a first table.</summary>
    private static async Task AdviseBesideDamagedLogAsync(NodeWorld world, Layout layout)
    {
        var cluster = await Deployment.StartAsync(world, layout with { Directories = Directories.All });
        var disk = cluster[0].Disk!;
        await world.PassAsync(10);
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        cluster.Instances[1..].ForEach(cluster.Replace);
        _ = disk.DamageLog(SearchOption.TopDirectoryOnly) ?? throw new InvalidOperationException("The table has no log.");
        cluster.Registers.OnDamaged(disk, isTable: true);
        await cluster.ScaleAsync(3);
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>The only copy of the table is damaged, but the store is intact. <c>gossip table init</c> refuses such a cluster.</summary>
    private static async Task AdviseBesideStoreWithoutTableAsync(Deployment cluster)
    {
        var disk = cluster[0].Disk!;
        await cluster[0].Node.Store.SetAsync("color", "blue");
        await cluster.CrashAsync(cluster[0]);
        _ = disk.DamageLog(SearchOption.TopDirectoryOnly) ?? throw new InvalidOperationException("The table has no log.");
        cluster.Registers.OnDamaged(disk, isTable: true);
        await cluster.ScaleAsync(3);
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
        if (await cluster[0].Node.Store.GetAsync("color") is null)
        {
            throw new ViolationException("remedy", "the advice for a lost table has emptied the store");
        }
    }

    private static async Task RollWithCacheAsync(Deployment cluster)
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(static key => $"{key}")];
        await Task.WhenAll(keys.Select(key => Cache().SetStringAsync(key, key)));
        await cluster.RollAsync(surges: false);
        await cluster.RollAsync(surges: false);
        if (await Task.WhenAll(keys.Select(key => Cache().GetStringAsync(key))) is var values && !values.SequenceEqual(keys))
        {
            throw new ViolationException("cache", $"{values.Count(static value => value is null)} of {keys.Length} entries are lost");
        }

        IDistributedCache Cache() => cluster[0].Process.Get<IDistributedCache>();
    }
}
