namespace Gossip.World;

/// <summary>Two nodes on one machine, without seeds or addresses. The survivor goes on if the voter has ended with its data, and only then.</summary>
internal static class Laptop
{
    /// <summary>More seconds than all delays of a succession together.</summary>
    private const double Long = 90;

    public static Layout Two { get; } = new(2, Seeds: 0, IsLaptop: true);

    /// <summary>One seed: either node is killed. It stays away, or starts at its own port or another one, at any stage of the succession.</summary>
    public static async Task PlayAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Two);
        cluster.StartClient(); // it keeps its lock when the voter ends
        for (var round = 0; round < 3; round++)
        {
            await world.PassAsync(world.Between(1, 6));
            var victim = world.Pick(cluster.Wanted);
            await PauseForGoodAsync(cluster, victim, world.Pick(0, 0, 8));
            await KillAsync(cluster, victim);
            await (world.Pick(true, false, false) ? Recovery.DemandWorkingAsync(cluster) : world.PassAsync(world.Between(0, 8)));
            var next = cluster.Instances.Count < 3 && world.Pick(true, false)
                ? cluster.Add()
                : world.Pick(cluster.Instances.FindAll(static one => !one.IsWanted));
            next.IsWanted = true;
            await cluster.StartAsync(next);
            await Recovery.DemandWorkingAsync(cluster);
            Demand(!cluster.Registers.MayBeSplit, "there are two histories");
        }
    }

    public static async Task KillVoterAsync(Deployment cluster)
    {
        await KillAsync(cluster, await FindVoterAsync(cluster));
        await cluster.World.PassAsync(10);
        if (!(await cluster.Wanted[0].Node.GetTableStatusAsync()).IsAvailable)
        {
            throw new ViolationException("recovery", "the survivor has not taken over after 10 s");
        }
    }

    /// <summary>A debugger holds the voter, and then ends it.</summary>
    public static async Task PauseAndKillVoterAsync(Deployment cluster)
    {
        var voter = await FindVoterAsync(cluster);
        await DemandNoSuccessorAsync(cluster, PauseForGoodAsync(cluster, voter, Long));
        await KillAsync(cluster, voter);
    }

    /// <summary>The first voter stays dead, and its last notice shows each new node a table that is several successions old.</summary>
    public static async Task KillEachVoterAsync(Deployment cluster)
    {
        await KillVoterAsync(cluster);
        var voter = cluster.Wanted[0];
        cluster.Add();
        for (var round = 0; round < 3; round++)
        {
            await Recovery.DemandWorkingAsync(cluster);
            await cluster.CrashAsync(voter);
            await cluster.StartAsync(voter);
        }
    }

    public static Task RejectAsync(Deployment cluster)
    {
        cluster.World.Network.Rejects = true;
        return DemandNoSuccessorAsync(cluster, cluster.Faults.CutAsync([1], [2], Long));
    }

    public static async Task EndForwarderAsync(NodeWorld world)
    {
        world.Network.Forwarded.UnionWith([1, 2]);
        var cluster = await Deployment.StartAsync(world, Two);
        await RejectAsync(cluster);
        await Recovery.DemandWorkingAsync(cluster);
    }

    public static async Task RestartDurableVoterAsync(Deployment cluster)
    {
        var voter = await FindVoterAsync(cluster);
        await cluster.CrashAsync(voter);
        await DemandNoSuccessorAsync(cluster, cluster.World.PassAsync(Long));
        await cluster.StartAsync(voter);
    }

    /// <summary>A new node must not take over while the survivor, which is about to do so, is paused.</summary>
    public static async Task PauseSurvivorAsync(Deployment cluster)
    {
        await KillAsync(cluster, await FindVoterAsync(cluster));
        cluster.Add();
        await cluster.World.PassAsync(3);
        await DemandNoSuccessorAsync(cluster, cluster.Faults.PauseAsync(cluster.Wanted[0].Process, Long));
    }

    private static async Task<Instance> FindVoterAsync(Deployment cluster) => cluster[(await cluster[0].Node.GetTableStatusAsync()).IsVoter ? 0 : 1];

    /// <summary>Pauses a process, and returns just before it would resume, so that it can be killed.</summary>
    private static Task PauseForGoodAsync(Deployment cluster, Instance instance, double seconds)
    {
        cluster.World.Watch(cluster.Faults.PauseAsync(instance.Process, seconds + 0.1));
        return cluster.World.PassAsync(seconds);
    }

    private static Task KillAsync(Deployment cluster, Instance instance)
    {
        instance.IsWanted = false;
        return cluster.CrashAsync(instance);
    }

    private static async Task DemandNoSuccessorAsync(Deployment cluster, Task fault)
    {
        cluster.IsIdle = true;
        await fault;
        Demand(!cluster.Registers.HasSuccessor, "a node has created a successor without a proof");
    }

    private static void Demand(bool holds, string problem)
    {
        if (!holds)
        {
            throw new ViolationException("one-table", problem);
        }
    }
}
