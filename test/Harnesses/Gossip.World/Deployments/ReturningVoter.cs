namespace Gossip.World;

/// <summary>The only voter is lost, an operator recovers the cluster, and the lost disk turns up. Its node is a majority by itself, but must follow.</summary>
internal static class ReturningVoter
{
    /// <summary>The cluster has shrunk to one machine. The recovery starts from the disks of the machines that left.</summary>
    public static async Task AfterShrinkingAsync(Deployment cluster)
    {
        var (voter, others) = (cluster[0], cluster.Instances[1..]);
        foreach (var other in others)
        {
            await cluster.StopAsync(other);
        }

        await cluster.World.PassAsync(5);
        await cluster.CrashAsync(voter);
        await Task.WhenAll(others.Select(cluster.StartAsync));
        await RecoverAndReturnAsync(cluster, voter, others[0].Process);
    }

    /// <summary>Only one node has a directory. The recovery starts from the copy in a worker's memory.</summary>
    public static async Task BesideWorkersAsync(Deployment cluster)
    {
        cluster.AcceptsLoss = true;
        NodeProcess[] workers = [cluster.StartUnlisted(disk: null, votes: true), cluster.StartUnlisted(disk: null, votes: true)];
        Array.ForEach(workers, cluster.Registers.Add);
        cluster.FurtherSeeds.Add(workers[0].Machine);
        await cluster.World.PassAsync(5);
        await cluster.CrashAsync(cluster[0]);
        await RecoverAndReturnAsync(cluster, cluster[0], workers[0]);
    }

    private static async Task RecoverAndReturnAsync(Deployment cluster, Instance voter, NodeProcess survivor)
    {
        await cluster.World.PassAsync(10);
        cluster.Registers.OnOperator();
        await survivor.Node.RecoverAsync();
        await cluster.World.PassAsync(5);
        var count = await survivor.Node.Store.IncrementAsync("kept");
        var table = await survivor.Node.Table.ReadAllAsync();

        await cluster.StartAsync(voter);
        while (!voter.Process.IsRunning)
        {
            await cluster.World.PassAsync(0.001);
        }

        var (version, found) = (voter.Node.Table.ReadAllAsync(), voter.Node.Store.GetAsync<long>("kept"));
        if ((await version).Version.Number < table.Version.Number || await found != count)
        {
            throw new ViolationException("one-table", $"{voter} serves the data that it had before the recovery");
        }
    }
}
