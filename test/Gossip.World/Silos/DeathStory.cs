using Orleans.Clustering.Gossip;

namespace Gossip.World;

/// <summary>Silos that report each other through crashes, lost hosts, and hiccups that must kill none.</summary>
internal sealed class DeathStory(Deployment cluster, DeathLedger ledger)
{
    /// <summary>The rules to play: the provider's own, and as planted faults that of version 0.4 and one that never reports silence.</summary>
    public static readonly Dictionary<string, Patience> Rules = new(StringComparer.Ordinal)
    {
        [""] = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(6)),
        ["hasty"] = new(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(6)) { IgnoresPorts = true },
        ["idle"] = new(TimeSpan.MaxValue, TimeSpan.MaxValue),
    };

    private const int Events = 8;

    /// <summary>The seconds within which a silo must be dead: after its end, its deletion with its host, and the loss of its host alone.</summary>
    private const double AfterEnd = 2.5, AfterDeletion = 11, AfterLoss = 21;

    private TimeSpan _settledAt;

    private NodeWorld World => cluster.World;

    /// <summary>One of two silos has neither a witness, nor surely a majority.</summary>
    private bool IsPair => cluster.Instances.Count == 2;

    public static async Task PlayAsync(NodeWorld world, string rule)
    {
        var size = world.Pick(2, 3, 3, 4, 5);
        var cluster = await Deployment.StartAsync(world, world.Pick(new Layout(size, Seeds: size, Directories.All), Pods.Of(size)));
        cluster.IsIdle = true;
        await new DeathStory(cluster, new DeathLedger(cluster, Rules[rule])).PlayAsync();
    }

    private async Task PlayAsync()
    {
        for (var i = 0; i < Events; i++)
        {
            await SettleAsync();
            var victim = World.Pick(cluster.Instances);
            await World.Pick<Func<Instance, Task>>(CrashAsync, LoseAsync, PauseAsync, CutAsync, BlockGossipAsync, _ => BlackOutAsync(), PartitionAsync)(victim);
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

    private async Task LoseAsync(Instance victim)
    {
        await CalmAsync();
        var (silo, cut) = (victim.Process, IsolateAsync(victim, 60));
        await cluster.CrashAsync(victim);
        if (cluster.Layout.ListsAll)
        {
            cluster.Replace(victim);
            await cluster.StartAsync(victim);
        }

        await (cluster.Layout.ListsAll ? DemandDeadAsync(silo, IsPair ? 55 : AfterDeletion) : IsPair ? cut : DemandDeadAsync(silo, AfterLoss));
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
        var (cut, reporter, pause) = (IsolateAsync(victim, World.Between(1, 35), isDeaf: World.Pick(false, true)), World.Pick(OthersOf(victim)), World.Between(3.5, 15));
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

    private static int[] MachinesOf(List<Instance> instances) => [.. instances.Select(static instance => instance.Machine)];
}
