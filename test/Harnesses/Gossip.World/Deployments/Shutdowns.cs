namespace Gossip.World;

/// <summary>Graceful shutdowns of all nodes. The votes go to the nodes that stop last, and those may not return.</summary>
internal static class Shutdowns
{
    /// <summary>Two of three voters have got their directories. The votes go to the third, which then ends with its data.</summary>
    public static async Task LoseVotesInMemoryAsync(Deployment cluster)
    {
        foreach (var instance in cluster.Instances[..2])
        {
            await cluster.StopAsync(instance);
            instance.Disk = cluster.World.CreateDisk();
            await cluster.StartAsync(instance);
            await cluster.World.PassAsync(4);
        }

        await CutHandoverAsync(cluster);
        await Task.WhenAll(cluster.Instances.Select(cluster.StartAsync));
    }

    /// <summary>The last node fails between the seal and the install, and never returns.</summary>
    public static async Task LoseNewVoterAsync(Deployment cluster)
    {
        await CutHandoverAsync(cluster);
        await cluster.ScaleAsync(2);
        await DemandDownAsync(cluster);
        await new Operator(cluster).RepairAsync();
    }

    /// <summary>The last node fails between the seal and the install. It returns late, after the others have restarted again.</summary>
    public static async Task AwaitNewVoterAsync(Deployment cluster)
    {
        await CutHandoverAsync(cluster);
        await RestartInTurnAsync(cluster, cluster.Instances[..2]);
        await cluster.StartAsync(cluster[2]);
    }

    /// <summary>All voters stop. The spare node that gets their votes fails before it has a copy, so it cannot tell who the old voters are.</summary>
    public static async Task AwaitSpareWithoutCopyAsync(Deployment cluster)
    {
        await cluster.World.PassAsync(3);
        var voters = cluster.Wanted;
        var spare = cluster.Add();
        await cluster.UntilReadyAsync(spare);
        await cluster.World.PassAsync(3);
        CrashAtSeal(cluster, voters, spare, [spare, .. voters], delay: 0.05);
        await Task.WhenAll(voters.Select(cluster.StopAsync));

        await RestartInTurnAsync(cluster, voters);
        await cluster.StartAsync(spare);
    }

    private static async Task CutHandoverAsync(Deployment cluster)
    {
        await cluster.StopAsync(cluster[0]);
        CrashAtSeal(cluster, [cluster[1]], cluster[2], [], delay: 0);
        await cluster.StopAsync(cluster[1]);
    }

    /// <summary>Crashes the next voter of the lock store as soon as a voter has sealed its epoch, and further nodes after a delay.</summary>
    private static void CrashAtSeal(Deployment cluster, List<Instance> voters, Instance next, List<Instance> further, double delay)
    {
        var engines = voters.ConvertAll(static voter => voter.Node.CoordinationOrNull!.Host!.Register.Engine);
        cluster.World.Happened += Check;

        void Check()
        {
            if (engines.Exists(static engine => engine.Acceptor.Value is { IsSealed: true }))
            {
                cluster.World.Happened -= Check;
                cluster.World.Watch(CrashAsync());
            }
        }

        async Task CrashAsync()
        {
            await Task.WhenAll(cluster.CrashAsync(next), cluster.World.PassAsync(delay));
            await Task.WhenAll(further.Select(cluster.CrashAsync));
        }
    }

    private static async Task RestartInTurnAsync(Deployment cluster, List<Instance> instances)
    {
        await Task.WhenAll(instances.Select(cluster.StartAsync));
        await cluster.World.PassAsync(20);
        foreach (var instance in instances)
        {
            await cluster.CrashAndStartAsync([instance], isReplaced: false);
            await cluster.World.PassAsync(5);
        }
    }

    private static async Task DemandDownAsync(Deployment cluster)
    {
        if (await Recovery.WaitAsync(cluster) is null)
        {
            throw new ViolationException("progress", "the cluster works, so the script has missed its moment");
        }
    }
}
