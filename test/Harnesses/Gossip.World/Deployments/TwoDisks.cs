namespace Gossip.World;

/// <summary>With default settings, each write is on two disks while two nodes with directories run, and on one while one does.</summary>
internal static class TwoDisks
{
    public static Layout Pair { get; } = new(2, Seeds: 2, Directories.All);

    /// <summary>Either node is lost with its disk just after a write. The recovery must have that write.</summary>
    public static async Task LoseOneOfTwoAsync(Deployment cluster)
    {
        foreach (var lost in cluster.Wanted)
        {
            var count = await lost.Node.Store.IncrementAsync("kept");
            await cluster.CrashAndStartAsync([lost], isReplaced: true);
            if (await Recovery.WaitAsync(cluster) is not null)
            {
                await new Operator(cluster).RepairAsync();
            }

            await DemandCountAsync(lost, count);
        }
    }

    /// <summary>The nodes stop one after another. Each must still save as it stops, also the last one.</summary>
    public static async Task SaveInTurnAsync(Deployment cluster)
    {
        foreach (var instance in cluster.Wanted)
        {
            ThreeVoters.SaveAtStop(cluster, instance);
            await ThreeVoters.StopInTimeAsync(cluster, instance, seconds: 4);
        }

        await cluster.ScaleAsync(cluster.Layout.Nodes);
        await Recovery.DemandWorkingAsync(cluster);
        await DemandCountAsync(cluster[0], cluster.Layout.Nodes, "saved");
    }

    /// <summary>Two of three nodes stop at almost the same time, and one may be slow to finish its work. The third must go on alone.</summary>
    public static async Task StopTwoOfThreeAsync(Deployment cluster)
    {
        foreach (var (gap, work) in new[] { (0.0, 0.0), (0, 3), (0.5, 0), (1, 0), (1, 3), (1.4, 0), (2, 0) })
        {
            var (first, second) = (cluster[2], cluster[1]);
            ThreeVoters.WorkAtStop(second, () => cluster.World.PassAsync(work));
            var stopping = ThreeVoters.StopInTimeAsync(cluster, first, seconds: gap + work + 4);
            await cluster.World.PassAsync(gap);
            await Task.WhenAll(stopping, ThreeVoters.StopInTimeAsync(cluster, second, seconds: work + 4));

            await cluster[0].Node.Store.IncrementAsync("kept");
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await Recovery.DemandWorkingAsync(cluster);
            await cluster.World.PassAsync(5);
        }
    }

    /// <summary>Any number of nodes stop within seconds, and take their time to finish. Those that stay must go on.</summary>
    public static async Task StopSomeAsync(Deployment cluster)
    {
        var random = cluster.World.Random;
        for (var round = 0; round < 4; round++)
        {
            var stopping = cluster.Wanted.OrderBy(_ => random.NextUInt64()).Take(2 + random.Next(cluster.Layout.Nodes - 2)).ToList();
            var staying = cluster.Wanted.Except(stopping).First();
            await Task.WhenAll(stopping.Select(async instance =>
            {
                var work = random.Next(2) * random.NextDouble() * 3;
                ThreeVoters.WorkAtStop(instance, () => cluster.World.PassAsync(work));
                await cluster.World.PassAsync(random.NextDouble() * 3);
                await ThreeVoters.StopInTimeAsync(cluster, instance, seconds: 8);
            }));

            await staying.Node.Store.IncrementAsync("kept");
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await Recovery.DemandWorkingAsync(cluster);
            await cluster.World.PassAsync(5);
        }
    }

    /// <summary>A node without a directory has no vote beside too few disks, so it must not be Healthy as if it had one.</summary>
    public static async Task JoinFewDisksAsync(Deployment cluster)
    {
        var worker = cluster.StartUnlisted(disk: null, votes: true);
        cluster.Registers.Add(worker);
        await cluster.World.PassAsync(5);
        if (!(await worker.Node.GetTableStatusAsync()).Diagnosis.Contains("Table.Votes", StringComparison.Ordinal))
        {
            throw new ViolationException("advice", $"{worker} does not say that it cannot vote");
        }

        await worker.StopAsync();
    }

    /// <summary>Workers without a directory join, and stop last. The nodes with one must resume without them.</summary>
    public static async Task StopWorkersLastAsync(Deployment cluster)
    {
        NodeProcess[] workers = [cluster.StartUnlisted(disk: null, votes: true), cluster.StartUnlisted(disk: null, votes: true)];
        Array.ForEach(workers, cluster.Registers.Add);
        await cluster.World.PassAsync(5);
        var count = await workers[0].Node.Store.IncrementAsync("kept");
        foreach (var instance in cluster.Wanted)
        {
            await cluster.StopAsync(instance);
        }

        await cluster.World.PassAsync(5);
        await Task.WhenAll(workers.Select(static worker => worker.StopAsync()));
        await cluster.ScaleAsync(cluster.Layout.Nodes);
        await Recovery.DemandWorkingAsync(cluster);
        await DemandCountAsync(cluster[0], count);
    }

    /// <summary>Without any directory, only entries that end by themselves may be written, until the nodes accept the loss.</summary>
    public static async Task WriteWithoutDirectoriesAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        cluster.AcceptsLoss = false;
        await cluster.RollAsync(surges: false);
        var client = cluster.StartClient();
        await cluster.World.PassAsync(3);
        foreach (var node in new[] { cluster[0].Node, client.Node })
        {
            await using var held = await node.Locks.AcquireAsync("owner");
            await node.Store.SetAsync("bound", "x", new SetOptions { BoundTo = held });
            await node.Store.SetAsync("brief", "x", new SetOptions { TimeToLive = TimeSpan.FromMinutes(1) });
            await node.Store.SetAsync("rate", 0L, new SetOptions { TimeToLive = TimeSpan.FromMinutes(1) });
            await node.Store.IncrementAsync("rate");
            await DemandRefusalAsync(node.Store.SetAsync("lasting", "x"));
            await DemandRefusalAsync(node.Store.IncrementAsync("lasting"));
        }

        await DemandRefusalAsync(WriteAtOnceAsync(cluster.StartClient()));
        cluster.AcceptsLoss = true;
        await cluster.RollAsync(surges: false);
        await cluster.World.PassAsync(3);
        await client.Node.Store.SetAsync("lasting", "x");
    }

    /// <summary>Writes as the tool does, before the node has heard of the store's voters.</summary>
    private static async Task WriteAtOnceAsync(NodeProcess client)
    {
        while (!client.IsRunning)
        {
            await client.PassAsync(0.001);
        }

        await client.Node.Store.SetAsync("lasting", "x");
    }

    private static async Task DemandRefusalAsync(Task write)
    {
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (write.Exception?.InnerException is not InvalidOperationException { Message: var text } || !text.Contains("AcceptLoss", StringComparison.Ordinal))
        {
            throw new ViolationException("lasting", $"an entry that would be lost is not refused: {write.Exception?.Message}");
        }
    }

    private static async Task DemandCountAsync(Instance reader, long count, string key = "kept")
    {
        if (await reader.Node.Store.GetAsync<long>(key) is var found && found != count)
        {
            throw new ViolationException("two-disks", $"{reader} reads {found}, although {count} was acknowledged");
        }
    }
}
