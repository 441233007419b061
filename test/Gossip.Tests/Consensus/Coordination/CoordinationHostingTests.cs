using Gossip.Coordination;
using Gossip.Tables;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Tests how <c>LockStoreOpener</c> creates and opens the lock store on real nodes.</summary>
[Virtual]
public sealed class CoordinationHostingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Register_exists_from_the_first_use_on_and_all_nodes_share_it()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        Assert.All(nodes.Nodes, node => Assert.Null(node.Coordination.Host));
        Assert.False(Directory.Exists(Path.Combine(nodes.DirectoryOf(0), "coordination")));

        Assert.Null(await nodes[0].GetCoordinationStatusAsync(Token));
        Assert.Null((await nodes[0].GetTableStatusAsync(Token)).Coordination);

        var version = (await nodes[0].Table.ReadAllAsync(Token)).Version;
        Assert.Equal(CoordinationOutcome.Done, (await CoordinationNodes.SetAsync(nodes[1], "color", "blue")).Outcome);
        Assert.Equal("blue", await CoordinationNodes.GetAsync(nodes[2], "color"));
        await Awaiting.UntilAsync(() => nodes.Nodes.All(static node => node.Coordination.Host is not null));

        var table = await nodes[0].Table.ReadAllAsync(Token);
        Assert.Equal((version.Number + 1, 0), (table.Version.Number, table.Rows.Length));
        var status = await nodes[0].GetCoordinationStatusAsync(Token);
        Assert.True(status is { HasQuorum: true, Voters.Length: CoordinationNodes.Voters, KnownVersion: null }, status?.Diagnosis);
    }

    [Fact]
    public async Task Nodes_that_use_it_first_at_the_same_time_share_one_register()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var counts = await Task.WhenAll(nodes.Nodes.Select(static async node =>
            (await node.Coordination.WriteAsync(new WriteStore([], [new AddToEntry("count", 1)]), Token)).Number));
        Assert.Equal([1, 2, 3], counts.Order());
    }

    [Fact]
    public async Task Each_node_gets_the_lease_time_of_its_options()
    {
        await using var cluster = new LocalCluster();
        TimeSpan[] times = [TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(5)];
        var voter = await cluster.AddAsync(options => options.Table = new TableOptions { LeaseTime = times[0] });
        var client = await cluster.AddAsync(options => (options.Client, options.Table) = (true, new TableOptions { LeaseTime = times[1] }));

        await CoordinationNodes.LockAsync(client, "b");
        await CoordinationNodes.LockAsync(voter, "a");

        await Awaiting.UntilAsync(async () =>
            (await voter.ReadCoordinationAsync(Token)).Locks.Leases.Values.Select(static lease => lease.Duration).Order().SequenceEqual(times));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Real]
    public async Task Leases_read_the_boot_clock_unless_the_user_gives_a_clock(bool isSystemClock)
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(cluster.Options(static options => options.Table = new TableOptions()), isSystemClock ? null : new OwnClock(), Token);
        await CoordinationNodes.LockAsync(node);

        Assert.Equal(isSystemClock, node.Coordination.Host!.Register.Pump.Clock.Now.BootTicks > 0);
    }

    [Fact]
    public async Task Register_outlives_the_clearing_of_the_table()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        Assert.True(await nodes[0].Table.InsertRowAsync("row", default, (await nodes[0].Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
        await nodes[0].Table.DeleteAllAsync(Token);
        Assert.Empty((await nodes[1].Table.ReadAllAsync(Token)).Rows);
        Assert.Equal("blue", await CoordinationNodes.GetAsync(await nodes.StartClientAsync(), "color"));
        await Assert.ThrowsAsync<ArgumentException>(() => nodes[0].Table.ReadRowAsync("gossip.coordination", Token));
    }

    /// <summary>As after a recovery of the table from a copy that is older than the store.</summary>
    [Fact]
    public async Task Newcomers_find_the_store_although_the_table_has_lost_its_row()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        var table = nodes[0].TableOrNull!;

        await table.Agreement.ChangeAsync(TableFormat.Encode(new ClearTable()), TimeSpan.FromMinutes(1), Token);

        Assert.Null(await table.Client.ReadHiddenRowAsync(Token));
        Assert.Equal("blue", await CoordinationNodes.GetAsync(await nodes.AddAsync(static options => options.Table = new() { Votes = false }), "color"));
        Assert.Equal("blue", await CoordinationNodes.GetAsync(await nodes.StartClientAsync(), "color"));
    }

    [Fact]
    public async Task Store_that_was_deleted_loses_its_vote()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        await Awaiting.UntilAsync(() => nodes[0].Coordination.Host is not null);
        var store = nodes[0].Coordination.Host!.Register.Setup.Acceptor.ReplicaId;
        Assert.Equal(nodes[0].TableOrNull!.Agreement.Setup.Acceptor.ReplicaId, store);
        await nodes.KillAsync(nodes[0]);
        Directory.Delete(Path.Combine(nodes.DirectoryOf(0), "coordination"), recursive: true);

        var restarted = await nodes.StartVoterAsync(0, isDurable: true);
        Assert.Equal("blue", await CoordinationNodes.GetAsync(restarted, "color"));
        Assert.NotEqual(store, restarted.Coordination.Host!.Register.Setup.Acceptor.ReplicaId);
    }

    /// <summary>Some watches begin while the node stops, and read before the watches learn of it.</summary>
    [Fact]
    [Real]
    public async Task Many_watches_end_with_their_node()
    {
        const int Watches = 1000;
        for (var round = 0; round < 10; round++)
        {
            await using var cluster = new LocalCluster();
            var node = await cluster.AddAsync(static options => options.Table = new TableOptions());
            await CoordinationNodes.SetAsync(node, "color", "blue");
            var host = node.Coordination.Host!;
            var (begun, isHalf) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            var watches = Enumerable.Range(0, Watches).Select(_ => Task.Run(WatchAsync, Token)).ToList();
            await isHalf.Task.InTime();

            await cluster.KillAsync(node).InTime();
            await Task.WhenAll(watches).InTime();

            async Task WatchAsync()
            {
                if (Interlocked.Increment(ref begun) == Watches / 2)
                {
                    isHalf.SetResult();
                }

                await foreach (var answer in host.Watches.WatchAsync(static () => new StoreQuery(ReadKind.Entries), Token))
                {
                    Assert.Equal("color", Assert.Single(answer.Entries).Key);
                }
            }
        }
    }

    [Fact]
    public async Task Watch_shows_each_new_state()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await using var states = nodes[2].Coordination.WatchAsync(static () => new StoreQuery(ReadKind.Entries), Token).GetAsyncEnumerator(Token);
        Assert.True(await states.MoveNextAsync());
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        while (states.Current.Entries.IsEmpty)
        {
            Assert.True(await states.MoveNextAsync());
        }
    }

    private sealed class OwnClock : TimeProvider;
}
