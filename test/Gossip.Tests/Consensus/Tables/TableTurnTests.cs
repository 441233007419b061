using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>Turns over real nodes.</summary>
[Virtual]
public sealed class TableTurnTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// All nodes read and write at the same time. Without turns most writes would lose, because each one outdates the versions that the others have read.
    /// </summary>
    [Fact]
    public async Task Writes_within_a_turn_never_lose()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        Assert.True(await cluster.RunAsync(InsertAsync(cluster["a"].Table, "first"), Token));

        Assert.DoesNotContain(false, await WriteInTurnsAsync(cluster, cluster.Nodes.Values));
    }

    /// <summary>A node learns the coordinator from its first write. Nodes that have not written yet must still share the queue with those that have.</summary>
    [Fact]
    public async Task New_node_shares_the_queue_after_the_coordinator_changed()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        Assert.True(await cluster.RunAsync(InsertAsync(cluster["a"].Table, "first"), Token));
        var first = await FindFirstVoterAsync(cluster);
        var other = cluster.Nodes.Keys.First(name => name != first);
        cluster.Cut(first);
        Assert.True(await cluster.RunAsync(InsertAsync(cluster[other].Table, "second"), Token));
        cluster.Heal();
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(static node => node.View.Present.Count() == 3), cancellationToken: Token);
        var added = await cluster.AddAsync("d", cancellationToken: Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10), Token);
        Assert.Equal(first, await FindFirstVoterAsync(cluster));

        Assert.DoesNotContain(false, await WriteInTurnsAsync(cluster, [cluster[other], added]));
    }

    [Fact]
    public async Task Turns_work_while_the_first_voter_is_dead()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        Assert.True(await cluster.RunAsync(InsertAsync(cluster["a"].Table, "first"), Token));
        var first = await FindFirstVoterAsync(cluster);
        await cluster.KillAsync(first);
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(node => node.View.Find(cluster.IdOf(first))?.IsPresent != true), cancellationToken: Token);
        foreach (var (name, node) in cluster.Nodes)
        {
            Assert.True(await cluster.RunAsync(InsertAsync(node.Table, name), Token)); // a failover needs the clock
        }

        Assert.DoesNotContain(false, await WriteInTurnsAsync(cluster, cluster.Nodes.Values));
    }

    [Fact]
    public async Task Client_gets_its_turn()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        Assert.True(await cluster.RunAsync(InsertAsync(client.Table, "first"), Token));

        Assert.DoesNotContain(false, await WriteInTurnsAsync(cluster, [cluster["a"], client]));
    }

    [Fact]
    public async Task Turn_that_is_not_ended_does_not_block_the_next()
    {
        await using var cluster = await NodeTableCluster.StartAsync("kept", new TableOptions { OperationTimeout = TimeSpan.FromSeconds(60) }, voters: 1);
        var client = await cluster.HandleAsync(0);

        await using var kept = await client.TakeTurnAsync(Token);
        await using var next = await client.TakeTurnAsync(Token);

        Assert.NotSame(kept, next);
    }

    private static async Task<string> FindFirstVoterAsync(GossipTestCluster cluster)
    {
        var status = await cluster["a"].GetTableStatusAsync(Token);
        return cluster.Nodes.Keys.Single(name => cluster.IdOf(name) == status.Voters[0].Node);
    }

    /// <summary>Writes from all nodes at the same time. That must take no time, so that no turn has merely expired.</summary>
    private static async Task<bool[]> WriteInTurnsAsync(GossipTestCluster cluster, IEnumerable<GossipNode> nodes)
    {
        var start = cluster.Time.GetTimestamp();
        var wins = await Task.WhenAll(Enumerable.Repeat(nodes, 8).SelectMany(static all => all).Select(async (node, i) =>
        {
            await using var turn = await node.Table.TakeTurnAsync(Token);
            return await InsertAsync(node.Table, $"row-{i}");
        }));
        Assert.Equal(TimeSpan.Zero, cluster.Time.GetElapsedTime(start));
        return wins;
    }

    private static async Task<bool> InsertAsync(ITableClient table, string key) =>
        await table.InsertRowAsync(key, new byte[] { 1 }, (await table.ReadAllAsync(Token)).Version, cancellationToken: Token);
}
