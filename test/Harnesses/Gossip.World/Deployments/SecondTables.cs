namespace Gossip.World;

/// <summary>Seeds without directories restart behind a partition, and cannot tell that from a first start.</summary>
internal static class SecondTables
{
    /// <summary>The time in which a healed partition must have one table again.</summary>
    private const double MergeSeconds = 5;

    /// <summary>Two seeds were once stopped together, so that other nodes took their votes. Later the seeds' rack boots before its uplink.</summary>
    public static async Task RestartSeedsAsync(Deployment cluster)
    {
        var (world, seeds) = (cluster.World, cluster.Instances[..3]);
        await Task.WhenAll(seeds[..2].Select(cluster.StopAsync));
        await world.PassAsync(5);
        await Task.WhenAll(seeds[..2].Select(cluster.StartAsync));
        await world.PassAsync(20);

        var cut = cluster.CutOffAsync(seeds, 40);
        await cluster.CrashAndStartAsync(seeds, isReplaced: false);
        await world.PassAsync(35);
        if (world.Excuses.Contains(Excuse.HolderInEachStore) || (await cluster[4].Node.GetTableStatusAsync()).HasQuorum)
        {
            throw new ViolationException("one-holder", "the old table goes on without the seeds, which have created another");
        }

        await cut;
    }

    /// <summary>The only seed starts before its link. It creates a table and grants a lock, and must give both up when it meets the others.</summary>
    public static async Task RestartOnlySeedAsync(Deployment cluster)
    {
        var (world, seed, other) = (cluster.World, cluster[0], cluster[1]);
        await other.Node.Store.SetAsync("kept", 1);
        await world.PassAsync(2);
        world.ClockSkews[seed.Machine] = TimeSpan.FromDays(world.Seed % 2 == 0 ? 0 : -365); // the age of a table must not depend on a clock
        var cut = cluster.CutOffAsync([seed], 60);
        await cluster.CrashAndStartAsync([seed], isReplaced: false);
        await world.UntilAsync(30, () => seed.Process.IsRunning);
        await using var held = await seed.Node.Locks.AcquireAsync("kept");
        await cut;

        if (!await world.UntilAsync(MergeSeconds, () => !held.IsHeld))
        {
            throw new ViolationException("one-holder", $"{seed} keeps the lock of its second table");
        }

        await Recovery.DemandWorkingAsync(cluster);
        if (await seed.Node.Store.GetAsync<int>("kept") != 1)
        {
            throw new ViolationException("writes-stay", "the older table has given way");
        }
    }

    /// <summary>A member has been frozen while all others restarted. Its table is older, but it must not end the cluster that works.</summary>
    public static async Task WakeStragglerAsync(Deployment cluster)
    {
        var (world, straggler, others) = (cluster.World, cluster[3], cluster.Instances[..3]);
        var pause = cluster.Faults.PauseAsync(straggler.Process, 40);
        await cluster.CrashAndStartAsync(others, isReplaced: false);
        await world.PassAsync(20);
        await others[0].Node.Store.SetAsync("kept", 1);
        await using var held = await others[0].Node.Locks.AcquireAsync("kept");
        await pause;

        await Recovery.DemandWorkingAsync(cluster);
        if (!held.IsHeld || await straggler.Node.Store.GetAsync<int>("kept") != 1)
        {
            throw new ViolationException("writes-stay", "the cluster has given way to a node that has no majority");
        }
    }

    /// <summary>A node that may create the table alone must wait while the other seeds' machines do not answer.</summary>
    public static async Task RestartSingleFounderAsync(Deployment cluster)
    {
        var (world, founder) = (cluster.World, cluster[0]);
        cluster.Founding = TableFounding.Single;
        var cut = cluster.CutOffAsync([founder], 60);
        await cluster.CrashAndStartAsync([founder], isReplaced: false);
        await world.PassAsync(55);
        var status = await founder.Node.GetTableStatusAsync();
        if (status.IsFounded || !status.Diagnosis.Contains($"{world.Network.AddressOf(2)}", StringComparison.Ordinal))
        {
            throw new ViolationException("one-table", $"{founder} does not wait for its seeds: {status.Diagnosis}");
        }

        await cut;
    }
}
