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
            await DemandRefusalAsync(node.Store.SetAsync("lasting", "x"));
            await DemandRefusalAsync(node.Store.IncrementAsync("lasting"));
        }

        cluster.AcceptsLoss = true;
        await cluster.RollAsync(surges: false);
        await cluster.World.PassAsync(3);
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
