namespace Gossip.World;

/// <summary>A refused connection counts against a silo or a voter only after a suspicion. So none may arise while one member gets answers.</summary>
internal static class Firewalls
{
    public const double PolicySeconds = 70;
    private const double Seconds = 20;
    private const double Step = 0.05;

    /// <summary>So many members that the helpers of a probe miss a given one half of the time.</summary>
    public static Layout Eight { get; } = new(8, Seeds: 3);

    /// <summary>A network policy rejects new connections between two sides, and resets the open ones.</summary>
    public static async Task RejectAsync(Deployment cluster, List<Instance> side)
    {
        var network = cluster.World.Network;
        cluster.World.Note("a firewall rejects");
        network.Rejects = true;
        foreach (var (one, other) in side.SelectMany(one => cluster.Wanted.Except(side).Select(other => (one.Machine, other.Machine))))
        {
            network.Break(one, other);
            network.Break(other, one);
        }

        await cluster.CutOffAsync(side, PolicySeconds);
        network.Rejects = false;
    }

    public static async Task RejectAllButOneAsync(Deployment cluster)
    {
        var (network, victim) = (cluster.World.Network, cluster[0]);
        int[] rejected = [.. cluster.Instances.Skip(2).Select(static other => other.Machine)];
        (cluster.IsIdle, network.Rejects) = (true, true);
        var fault = cluster.Faults.CutAsync(rejected, [victim.Machine], Seconds);
        foreach (var machine in rejected[..3]) // the connections of the others hang
        {
            network.Break(machine, victim.Machine);
            network.Break(victim.Machine, machine);
        }

        while (!fault.IsCompleted)
        {
            await cluster.World.PassAsync(Step);
            if (cluster.Instances.Find(other => other.Node.View.Find(victim.Node.Id)?.State != MemberState.Alive) is { } accuser)
            {
                throw new ViolationException("firewall", $"{accuser} suspects {victim}, which still answers {cluster[1]}");
            }
        }

        await fault;
    }

    /// <summary>Behind a firewall, only the sign of life tells a pause from a crash. It must outlast gossip's verdict, but not a crash.</summary>
    public static async Task PauseThenCrashAsync(Deployment cluster)
    {
        var (observer, victim) = (cluster[0], cluster[1]);
        var instance = victim.Node.View.Local.Instance;
        var pause = cluster.Faults.PauseAsync(victim.Process, 5);
        while (!pause.IsCompleted)
        {
            if (!await observer.Node.HasSignOfLifeAsync(instance))
            {
                throw new ViolationException("firewall", $"{observer} has no sign of life of {victim}, which only pauses");
            }

            await cluster.World.PassAsync(Step);
        }

        await pause;
        await Recovery.DemandWorkingAsync(cluster);
        await cluster.CrashAsync(victim);
        for (var passed = 0.0; passed < 3; passed += Step)
        {
            await cluster.World.PassAsync(Step);
            if (observer.Node.View.Find(instance.Id)?.State != MemberState.Alive && await observer.Node.HasSignOfLifeAsync(instance))
            {
                throw new ViolationException("firewall", $"{observer} has a sign of life of {victim}, which has crashed");
            }
        }

        await cluster.StartAsync(victim);
    }
}
