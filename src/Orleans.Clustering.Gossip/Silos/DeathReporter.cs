using Gossip;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Reports dead silos to Orleans. When gossip suspects another silo, this silo tries to connect to the suspect's ports. If they all refuse, the suspect's
/// process has ended, and this silo votes to declare it dead. A silo that is merely unresponsive may be paused or cut off, so it is reported
/// only after a <see cref="DeathDelay"/>, and only with <see cref="GossipClusteringOptions.ReportDeaths"/>.
/// </summary>
/// <remarks>
/// Two votes are enough, so silos start reporting two at a time, in the order of their addresses. Each silo keeps checking the suspect's ports until Orleans'
/// membership shows the suspect as dead. A single check is not enough, because Orleans queues reports and drops any that conflict with another write. Also, a
/// paused process may end later. A firewall refuses connections too, so a suspect with a sign of life counts as merely unresponsive.
/// </remarks>
internal sealed partial class DeathReporter(
    SiloNode silo, DeathVotes votes, IServiceProvider services, IOptions<GossipClusteringOptions> options, ILogger<DeathReporter> logger) : SiloTask
{
    /// <summary>The number of silos that report at the same time.</summary>
    private const int ReportersAtOnce = 2;

    /// <summary>
    /// How long each pair of reporting silos waits after the previous pair has started. The delay leaves time for a few writes to the table. It is also the
    /// initial pause between two checks.
    /// </summary>
    private static readonly TimeSpan DelayPerPair = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The longest pause between two checks of a suspect's ports, for the first pair of reporting silos. The second pair pauses twice as long, the third three
    /// times, and so on. Checks back off because each one opens a TCP connection, which stays in a paused silo's accept backlog.
    /// </summary>
    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Keeps checking and reporting a suspected or dead member until Orleans shows its silo as dead, or until the member's gossip state changes. A change from
    /// suspected to dead ends this call, and <see cref="RunAsync"/> starts a new one.
    /// </summary>
    internal async Task ReportAsync(IClusterMembershipService membership, global::Gossip.ClusterMember suspect, SiloAddress address, bool isUnlisted = false)
    {
        var pairIndex = Rank(suspect) / ReportersAtOnce;
        try
        {
            await Task.Delay(DelayPerPair * pairIndex, TimeProvider.System, Stopping).ConfigureAwait(false);
            await Task.WhenAll(ReportEndAsync(), ReportSilenceAsync()).ConfigureAwait(false);
        }
        catch (Exception e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address);
        }
        catch (OperationCanceledException)
        {
            // This silo is shutting down.
        }

        async Task ReportEndAsync()
        {
            var wasOpen = false; // ports that close during the silence show an end, and not a firewall
            for (var pause = DelayPerPair; IsReportPending(); pause = pause * 2 < MaxCheckInterval ? pause * 2 : MaxCheckInterval)
            {
                var (allRefuse, allAccept) = await DeathProof.CheckAsync(DeathProof.EndpointsOf(address, suspect), Stopping).ConfigureAwait(false);
                wasOpen |= allAccept;
                if (allRefuse && (wasOpen || !await silo.Node.HasSignOfLifeAsync(suspect.Instance, Stopping).ConfigureAwait(false)) && IsReportPending())
                {
                    await TellOrleansAsync(membership, address, isVote: true).ConfigureAwait(false);
                }

                await Task.Delay(pause * (pairIndex + 1), TimeProvider.System, Stopping).ConfigureAwait(false);
            }
        }

        async Task ReportSilenceAsync()
        {
            var delay = new DeathDelay(() => IsReportPending() && MayReportSilence(suspect), silo.HasMajorityAsync, TimeProvider.System);
            for (var time = options.Value.ReportDeathsAfter; await delay.WaitAsync(time, Stopping).ConfigureAwait(false); time = DeathDelay.Step)
            {
                // A silo that returns from a partition sees living members as dead for a while. So by default its word alone is not enough.
                await TellOrleansAsync(membership, address, isVote: !isUnlisted && options.Value.ConfiguredReportDeaths != true).ConfigureAwait(false);
            }
        }

        bool IsReportPending() =>
            IsStillSuspectedOrDead(suspect) && membership.CurrentSnapshot.Members.TryGetValue(address, out var member) && member.Status != SiloStatus.Dead;
    }

    /// <summary>Whether a member's silence is enough to report it. A member without a gossip port is also silent while its thread pool is busy.</summary>
    internal bool MayReportSilence(global::Gossip.ClusterMember suspect) =>
        suspect.State == MemberState.Dead && options.Value.ReportDeaths && (suspect.Address.Port != 0 || options.Value.ConfiguredReportDeaths == true)
        && !DebuggerWatch.IsDebugged(silo.Node.View.Find(suspect.Id) ?? suspect) && !DebuggerWatch.IsDebugged(silo.Node.View.Local);

    protected override async Task RunAsync()
    {
        var membership = (IClusterMembershipService)services.GetService(typeof(IClusterMembershipService))!;
        var hasList = options.Value.SeedsListAllNodes || options.Value.SeedProviders.OfType<ICompleteSeedProvider>().Any();
        await Task.WhenAll(WatchMembersAsync(membership), hasList ? WatchSuccessionsAsync(membership) : Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>
    /// All listed nodes have agreed to a successor, so the members that are still dead are off the list. One silo's word is then enough. There may be no
    /// second one, because new silos cannot become active beside the lost ones.
    /// </summary>
    private async Task WatchSuccessionsAsync(IClusterMembershipService membership)
    {
        try
        {
            while (true)
            {
                await silo.Node.TableRecovery.NextSuccessionAsync(Stopping).ConfigureAwait(false);
                foreach (var lost in silo.Node.View.InState(MemberState.Dead))
                {
                    _ = SiloAddressMetadata.SiloOf(lost) is { } address ? ReportAsync(membership, lost, address, isUnlisted: true) : null;
                }
            }
        }
        catch (GossipStateException)
        {
            // The node has stopped.
        }
    }

    private async Task WatchMembersAsync(IClusterMembershipService membership)
    {
        await foreach (var change in silo.Node.WatchAsync(Stopping).ConfigureAwait(false))
        {
            if (change.Current is { State: MemberState.Suspect or MemberState.Dead } suspect && SiloAddressMetadata.SiloOf(suspect) is { } address)
            {
                _ = ReportAsync(membership, suspect, address);
            }
        }
    }

    private async Task TellOrleansAsync(IClusterMembershipService membership, SiloAddress address, bool isVote)
    {
        try
        {
            LogReport(address);
            await (isVote ? votes.AddAsync(membership, address, Stopping) : membership.TryKill(address)).ConfigureAwait(false);
        }
        catch (GossipException e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address); // the next check tries again
        }
    }

    /// <summary>
    /// Gets this silo's position in the reporting order: the number of alive, suspected or leaving silos with a lower address, excluding the one being
    /// reported.
    /// </summary>
    private int Rank(global::Gossip.ClusterMember suspect) =>
        silo.Node.View.Present.Count(member =>
            member.Instance != suspect.Instance && SiloAddressMetadata.SiloOf(member) is { } other && silo.Silo is not null && other.CompareTo(silo.Silo) < 0);

    /// <summary>
    /// Whether the member still has the gossip state (suspected or dead) that it had when the report began. A member that recovers raises its incarnation
    /// number, which ends the report. If the member has restarted (a new generation), its old silo still counts as dead, unless the new generation publishes
    /// the same silo address. A member that gossip has forgotten counts as dead, too.
    /// </summary>
    private bool IsStillSuspectedOrDead(global::Gossip.ClusterMember suspect) => silo.Node.View.Find(suspect.Id) is not { } member
        || (member.Instance == suspect.Instance
            ? member.State == suspect.State && member.Incarnation == suspect.Incarnation
            : !Equals(SiloAddressMetadata.SiloOf(member), SiloAddressMetadata.SiloOf(suspect)));

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "Gossip detected that silo {Silo} is dead. Asking Orleans to declare it dead.")]
    private partial void LogReport(SiloAddress silo);

    [LoggerMessage(
        EventId = 5,
        Level = LogLevel.Warning,
        Message = "Could not report to Orleans that silo {Silo} is dead. If no later report succeeds, Orleans' own probes will detect the death.")]
    private partial void LogFailed(Exception error, SiloAddress silo);
}
