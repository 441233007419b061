using Orleans.Clustering.Gossip;

namespace Gossip.World;

/// <summary>Silos that report each other through crashes, lost hosts, and hiccups that must kill none.</summary>
internal sealed class DeathScenario(Deployment cluster, DeathLedger ledger)
{
    /// <summary>
    /// The rules to play: the default, and votes after 15 s of silence. The others are injected bugs, which break the promise that they make.
    /// </summary>
    public static readonly Dictionary<string, (DeathTimeouts Timeouts, bool VotesOnSilence)> Rules = new(StringComparer.Ordinal)
    {
        [""] = (new(OfSilence: null, TimeSpan.FromSeconds(6)), false),
        ["silence"] = (new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(6)), true),
        ["unasked"] = (new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(6)), false),
        ["hasty"] = (new(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(6)) { IgnoresPorts = true }, true),
        ["idle"] = (new(TimeSpan.MaxValue, TimeSpan.MaxValue), true),
    };

    private const int Events = 11;

    /// <summary>The seconds within which a silo must be dead: after its end, its deletion with its host, and the loss of its host alone.</summary>
    private const double AfterEnd = 2.5, AfterDeletion = 11, AfterLoss = 21;

    /// <summary>The seconds within which a dead silo must get its notice after a cut. That leaves a second to read the table.</summary>
    private const double UntilNotice = 2;

    private TimeSpan _settledAt;

    private NodeWorld World => cluster.World;

    /// <summary>One of two silos has neither a witness, nor surely a majority.</summary>
    private bool IsPair => cluster.Instances.Count == 2;

    public static async Task PlayAsync(NodeWorld world, string rule)
    {
        var size = world.Pick(2, 3, 3, 4, 5);
        var cluster = await Deployment.StartAsync(world, world.Pick(new Layout(size, Seeds: size, Directories.All), Pods.Of(size)));
        cluster.IsIdle = true;
        var (timeouts, votesOnSilence) = Rules[rule];
        await new DeathScenario(cluster, new DeathLedger(cluster, timeouts with { HasList = cluster.Layout.ListsAll }, votesOnSilence)).PlayAsync();
    }

    private async Task PlayAsync()
    {
        for (var i = 0; i < Events; i++)
        {
            await SettleAsync();
            var victim = World.Pick(cluster.Instances);
            var happen = World.Pick<Func<Instance, Task>>(
                CrashAsync, LoseAsync, PauseAsync, CutAsync, BlockGossipAsync, _ => BlackOutAsync(), PartitionAsync,
                ResetAsync, RestartSidecarAsync, OutliveDeathAsync,
                CrashContainerAsync, LoseTransparentProxyAsync, ResetWindowsAsync);
            await happen(victim);
            ledger.Heal();
            await World.PassAsync(5);
        }
    }

    /// <summary>A silo that finds itself dead ends, and is started again.</summary>
    private async Task SettleAsync()
    {
        foreach (var dead in cluster.Instances.FindAll(instance => instance.Process.StartedAt < _settledAt && !ledger.IsActive(instance.Process)))
        {
            await (dead.Process.HasCrashed ? Task.CompletedTask : cluster.CrashAsync(dead));
        }

        await Task.WhenAll(cluster.Instances.Select(cluster.StartAsync));
        await Recovery.DemandWorkingAsync(cluster);
        await Task.WhenAll(cluster.Instances.Select(static instance => instance.Node.SetMetadataAsync("orleans.silo", AddressOf(instance))));
        await World.PassAsync(World.Between(8, 9));
        cluster.Instances.FindAll(instance => !ledger.IsActive(instance.Process)).ForEach(instance => ledger.Admit(instance.Process));
        _settledAt = World.Time.Now;
    }

    /// <summary>A node that was cut off doubts itself, and probes more slowly for up to 45 s.</summary>
    private Task<bool> CalmAsync() => World.UntilAsync(60, () => cluster.Instances.TrueForAll(static instance => instance.Node.Runtime.Pump.HealthScore == 0));

    private async Task CrashAsync(Instance victim)
    {
        await CalmAsync();
        await cluster.CrashAsync(victim);
        await (IsPair ? World.PassAsync(AfterEnd) : DemandDeadAsync(victim.Process, AfterEnd));
    }

    /// <summary>The address goes a moment after the process, so no dial is refused.</summary>
    private async Task CrashContainerAsync(Instance victim)
    {
        await CalmAsync();
        var silo = victim.Process;
        await cluster.CrashAsync(victim);
        await World.PassAsync(World.Between(0.005, 0.5));
        ledger.EndedBeforeCut(silo);
        var cut = IsolateAsync(victim, 2 * AfterEnd);
        await (IsPair ? Task.CompletedTask : DemandDeadAsync(silo, AfterEnd));
        await cut;
    }

    /// <summary>
    /// A proxy that keeps ports closes its connections just as a cut begins. Only the size of its segments tells that from a container's crash.
    /// </summary>
    private async Task LoseTransparentProxyAsync(Instance victim)
    {
        World.Note($"{victim} gets a transparent proxy");
        World.Network.Proxied.Add(victim.Machine);
        World.Network.ProxiesKeepPorts = true;
        await RedialAsync(victim);
        World.Network.LinesOf(victim.Machine).ForEach(static line => line.End());
        await World.PassAsync(0.005);
        await IsolateAsync(victim, World.Between(3, 12));
        World.Network.Proxied.Clear();
        World.Network.ProxiesKeepPorts = false;
        await RedialAsync(victim);
    }

    /// <summary>A firewall resets even the quiet connections of a silo on Windows, and then drops all packets. The end of that silo looks the same.</summary>
    private async Task ResetWindowsAsync(Instance victim)
    {
        World.Note($"{victim} runs on Windows");
        World.Network.Windows.Add(victim.Machine);
        await RedialAsync(victim);
        World.Network.LinesOf(victim.Machine).ForEach(static line => line.Break());
        await IsolateAsync(victim, World.Between(3, 12));
        World.Network.Windows.Clear();
        await RedialAsync(victim);
    }

    private Task RedialAsync(Instance victim)
    {
        World.Network.LinesOf(victim.Machine).ForEach(static line => line.Break());
        return World.PassAsync(10);
    }

    private async Task LoseAsync(Instance victim)
    {
        await CalmAsync();
        var (silo, cut) = (victim.Process, IsolateAsync(victim, 60));
        await cluster.CrashAsync(victim);
        if (cluster.Layout.ListsAll)
        {
            cluster.Replace(victim);
            await cluster.StartAsync(victim);
            await DemandDeadAsync(silo, IsPair ? 55 : AfterDeletion);
        }
        else if (ledger.VotesOnSilence && !IsPair)
        {
            await DemandDeadAsync(silo, AfterLoss);
        }

        await cut;
    }

    private async Task PauseAsync(Instance victim)
    {
        var seconds = World.Between(1, 40);
        await Task.WhenAll(new[] { victim, World.Pick(cluster.Instances) }.Distinct().Select(paused => cluster.Faults.PauseAsync(paused.Process, seconds)));
    }

    /// <summary>Now and then, a reporter pauses while it counts.</summary>
    private async Task CutAsync(Instance victim)
    {
        var (cut, reporter, pause) =
            (IsolateAsync(victim, World.Between(1, 35), isDeaf: World.Pick(false, true)), World.Pick(OthersOf(victim)), World.Between(3.5, 15));
        if (World.Pick(false, true))
        {
            await World.PassAsync(World.Between(0, 8));
            ledger.Absent(reporter.Process, pause);
            World.Watch(cluster.Faults.PauseAsync(reporter.Process, pause));
        }

        await cut;
        ledger.Heal();
        await World.PassAsync(pause);
    }

    /// <summary>A firewall resets all connections of a machine, also quiet ones.</summary>
    private Task ResetAsync(Instance victim)
    {
        World.Network.LinesOf(victim.Machine).ForEach(static line => line.Break());
        return RejectAsync(victim);
    }

    /// <summary>A silo gets a sidecar, which then ends. Datagrams have worked until that moment, and fail with it.</summary>
    private async Task RestartSidecarAsync(Instance victim)
    {
        World.Note($"{victim} gets a sidecar");
        World.Network.Proxied.Add(victim.Machine);
        await RedialAsync(victim);
        World.Network.LinesOf(victim.Machine).ForEach(static line => line.End());
        World.Network.Proxied.Clear();
        await World.PassAsync(0.005);
        await RejectAsync(victim);
    }

    private async Task RejectAsync(Instance victim)
    {
        World.Network.Rejects = true;
        await IsolateAsync(victim, World.Between(1, 12));
        World.Network.Rejects = false;
    }

    /// <summary>Orleans declares a silo dead during a long cut, which then ends.</summary>
    private async Task OutliveDeathAsync(Instance victim)
    {
        var before = cluster.Instances.ToDictionary(AddressOf, static _ => MessageHostState.Active);
        var after = new Dictionary<string, MessageHostState>(before) { [AddressOf(victim)] = MessageHostState.Dead };
        var cut = IsolateAsync(victim, World.Between(60, 200));
        await World.PassAsync(55);
        victim.Node.Messages.HostLink.Follow(before);
        OthersOf(victim).ForEach(other => other.Node.Messages.HostLink.Follow(after));
        var notice = victim.Node.Messages.HostLink.WaitForDeathNoticeAsync(CancellationToken.None);
        await cut;
        ledger.Heal();
        if (!await World.UntilAsync(UntilNotice, () => notice.IsCompleted))
        {
            throw new ViolationException("notice", $"{victim} has not learned of its death {UntilNotice} s after the cut");
        }

        cluster.Instances.ForEach(static each => each.Node.Messages.HostLink.Follow(new Dictionary<string, MessageHostState>()));
    }

    private Task BlockGossipAsync(Instance victim) => cluster.Faults.CutAsync(MachinesOf(OthersOf(victim)), [victim.Machine], 30);

    private Task BlackOutAsync()
    {
        var seconds = World.Between(10, 40);
        return Task.WhenAll(cluster.Instances.Select(each => IsolateAsync(each, seconds)));
    }

    private Task PartitionAsync(Instance victim)
    {
        List<Instance> side = [victim, .. OthersOf(victim).Take((cluster.Instances.Count / 2) - 1)];
        return SeparateAsync([.. cluster.Instances.Except(side)], side, World.Between(5, 50));
    }

    private Task IsolateAsync(Instance victim, double seconds, bool isDeaf = false)
    {
        ledger.Absent(victim.Process, seconds);
        return SeparateAsync(OthersOf(victim), [victim], seconds, isDeaf);
    }

    private Task SeparateAsync(List<Instance> near, List<Instance> far, double seconds, bool isOneWay = false)
    {
        near.ForEach(one => far.ForEach(other => ledger.Cut(one.Machine, other.Machine)));
        return cluster.Faults.CutAsync(MachinesOf(near), MachinesOf(far), seconds, isOneWay);
    }

    private async Task DemandDeadAsync(NodeProcess silo, double seconds) => _ = await World.UntilAsync(seconds, () => !ledger.IsActive(silo))
        ? 0
        : throw new ViolationException("detection", $"{silo} is not dead after {seconds} s");

    private List<Instance> OthersOf(Instance instance) => cluster.Instances.FindAll(other => other != instance);

    private static string AddressOf(Instance silo) => $"n{silo.Machine}@{silo.Node.Instance.Generation}";

    private static int[] MachinesOf(List<Instance> instances) => [.. instances.Select(static instance => instance.Machine)];
}
