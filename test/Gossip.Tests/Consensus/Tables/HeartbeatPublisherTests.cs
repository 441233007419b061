using System.Text;
using Gossip.Swim;
using Gossip.Tables;
using Gossip.Tests.Performance;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>Heartbeats are sent, received, kept and withdrawn.</summary>
public sealed class HeartbeatPublisherTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Heartbeat_outlives_the_member_that_sent_it()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        await cluster.Other.HeartbeatAsync("a", Noon, Token);
        Assert.Equal(Noon, await HeartbeatAsync(cluster.Client, "a"));

        cluster.Gossip.Forget('b');
        Insert(cluster, "b");
        Assert.Equal(Noon, await HeartbeatAsync(cluster.Client, "a"));
    }

    [Fact]
    public async Task Heartbeat_that_arrives_before_its_row_appears_with_the_row()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        await cluster.Other.HeartbeatAsync("b", Noon, Token);
        await cluster.Client.ReadAllAsync(Token);
        Insert(cluster, "b");
        Assert.Equal(Noon, await HeartbeatAsync(cluster.Client, "b"));
    }

    [Fact]
    public async Task Late_answer_to_an_old_read_keeps_newer_heartbeats()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        var old = cluster.Register.Known!;
        Insert(cluster, "b");
        await cluster.Other.HeartbeatAsync("b", Noon, Token);
        SnapshotCache cache = new();
        var view = cluster.Gossip.Join('c').View;
        Assert.Equal(Noon, cache.GetSnapshot(cluster.Register.Known!, view).Find("b")!.Heartbeat);

        Assert.Null(cache.GetSnapshot(old, view).Find("b"));
        Insert(cluster, "c");
        Assert.Equal(Noon, cache.GetSnapshot(cluster.Register.Known!, view).Find("b")!.Heartbeat);
    }

    [Fact]
    public async Task Heartbeat_is_withdrawn_after_its_row_is_removed()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        Insert(cluster, "b");
        await cluster.Client.HeartbeatAsync("a", Noon, Token);
        await cluster.Client.HeartbeatAsync("b", Noon, Token);
        await cluster.Client.HeartbeatAsync("never", Noon, Token);
        Assert.Equal(["a", "b", "never"], Told(cluster));

        Remove(cluster, "a");
        Assert.Equal(3, Told(cluster).Length);
        await cluster.Client.ReadAllAsync(Token);
        Assert.Equal(["b"], Told(cluster));
        await cluster.Client.DeleteAllAsync(Token);
        Assert.Empty(Told(cluster));

        Insert(cluster, "b");
        Assert.Null(await HeartbeatAsync(cluster.Client, "b"));
        await cluster.Client.HeartbeatAsync("b", Noon.AddHours(-1), Token);
        Assert.Equal(Noon.AddHours(-1), await HeartbeatAsync(cluster.Other, "b"));
    }

    [Fact]
    public async Task Read_that_began_before_a_heartbeat_does_not_withdraw_it()
    {
        await using var cluster = new MemoryTableCluster();
        await cluster.Client.HeartbeatAsync("old", Noon, Token);
        TaskCompletionSource read = new();
        cluster.Register.BeforeRead = () => read.Task;
        var reading = cluster.Client.ReadAllAsync(Token);
        await cluster.Client.HeartbeatAsync("new", Noon, Token);
        read.SetResult();
        await reading;
        Assert.Equal(["new"], Told(cluster));
    }

    [Fact]
    public async Task Earlier_heartbeat_is_dropped_while_a_later_one_is_being_sent()
    {
        await using var cluster = new MemoryTableCluster();
        TaskCompletionSource told = new();
        cluster.Gossip.Before = _ => told.Task;
        var later = cluster.Client.HeartbeatAsync("a", Noon, Token);
        var earlier = cluster.Client.HeartbeatAsync("a", Noon.AddMinutes(-1), Token);
        told.SetResult();
        await later;
        await earlier;
        Assert.Equal(Noon, cluster.Gossip.FactsOf('a').Get<DateTimeOffset>(TableMetadataKeys.HeartbeatPrefix + "a"));
        Assert.Equal(1, cluster.Gossip.Sets);
    }

    [Fact]
    public async Task Heartbeat_that_failed_is_sent_with_the_next_one()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        cluster.Gossip.Before = _ => throw new MetadataLimitException("Facts", 2, 1, "");
        await Assert.ThrowsAsync<MetadataLimitException>(() => cluster.Client.HeartbeatAsync("a", Noon, Token));
        Assert.Equal(Noon, await HeartbeatAsync(cluster.Client, "a"));

        cluster.Gossip.Before = _ => Task.CompletedTask;
        await cluster.Client.HeartbeatAsync("a", Noon.AddMinutes(-1), Token);
        Assert.Equal(Noon, cluster.Gossip.FactsOf('a').Get<DateTimeOffset>(TableMetadataKeys.HeartbeatPrefix + "a"));
    }

    [Fact]
    public async Task Read_succeeds_although_a_heartbeat_cannot_be_withdrawn()
    {
        await using var cluster = new MemoryTableCluster();
        await cluster.Client.HeartbeatAsync("a", Noon, Token);
        cluster.Gossip.Before = _ => throw new GossipStateException("The call", GossipNodeState.Stopped);
        Assert.Empty((await cluster.Client.ReadAllAsync(Token)).Rows);
        cluster.Gossip.Before = _ => Task.CompletedTask;
        await cluster.Client.ReadAllAsync(Token);
        Assert.Empty(Told(cluster));
    }

    [Fact]
    public async Task Heartbeats_per_node_are_limited_until_rows_are_gone()
    {
        await using var cluster = new MemoryTableCluster();
        for (var i = 0; i < HeartbeatPublisher.MaxRows; i++)
        {
            await cluster.Client.HeartbeatAsync($"row{i}", Noon, Token);
        }

        await Assert.ThrowsAsync<TableLimitException>(() => cluster.Client.HeartbeatAsync("one more", Noon, Token));
        await cluster.Client.HeartbeatAsync("row0", Noon.AddSeconds(1), Token);
        await cluster.Client.ReadAllAsync(Token);
        await cluster.Client.HeartbeatAsync("one more", Noon, Token);
        Assert.Equal(["one more"], Told(cluster));
    }

    [Fact]
    public async Task Longest_keys_have_separate_heartbeats()
    {
        await using var cluster = new MemoryTableCluster();
        var longest = new string('k', TableLimits.MaxKeyBytes);
        string[] keys = [longest, longest[1..] + "j", HeartbeatName.FromKey(longest), "short"];
        for (var i = 0; i < keys.Length; i++)
        {
            Insert(cluster, keys[i]);
            await cluster.Client.HeartbeatAsync(keys[i], Noon.AddMinutes(i), Token);
        }

        for (var i = 0; i < keys.Length; i++)
        {
            Assert.Equal(Noon.AddMinutes(i), await HeartbeatAsync(cluster.Other, keys[i]));
        }

        Assert.All(cluster.Gossip.FactsOf('a').Keys, key => Assert.InRange(Encoding.UTF8.GetByteCount(key), 1, MetadataLimits.Default.MaxKeyBytes));
    }

    [Fact]
    public void Observing_a_view_costs_only_what_changed_in_it()
    {
        MemoryGossip members = new();
        var me = members.Join('a');
        for (var name = 'b'; name < 'z'; name++)
        {
            members.Join(name);
            members.Tell(name, TableMetadataKeys.HeartbeatPrefix + name, Noon);
        }

        TableGossip gossip = new();
        gossip.Observe(me.View);
        Assert.Equal('z' - 'b', gossip.ChangeCount);
        Assert.Equal(0, Allocations.LeastOf(() => gossip.Observe(me.View)));

        members.Tell('b', "something", 1);
        var next = me.View;
        Assert.InRange(Allocations.LeastOf(() => gossip.Observe(next)), 0, 200);
        Assert.Equal('z' - 'b', gossip.ChangeCount);
    }

    [Fact]
    public void Heartbeats_of_missing_rows_do_not_accumulate()
    {
        const int rounds = 50;
        const int rowsPerRound = 500;
        MemoryGossip members = new();
        var me = members.Join('a');
        TableGossip gossip = new();
        var most = 0;
        var state = TableState.Empty.Apply(new InsertRow(default, "row", default, IsTerminal: false, Floor: 0), out _);
        TableSnapshot table = new(state.Version, [new TableRow("row", state.Rows["row"])]);
        gossip.RecordHeartbeat("row", Noon);
        members.Tell('a', TableMetadataKeys.HeartbeatPrefix + "still told", Noon);
        gossip.Observe(me.View);
        for (var round = 0; round < rounds; round++)
        {
            for (var row = 0; row < rowsPerRound; row++)
            {
                gossip.RecordHeartbeat($"gone {round} {row}", Noon);
            }

            gossip.Prune(table);
            most = Math.Max(most, gossip.Count);
        }

        Assert.InRange(most, 2, 2000);
        Assert.Equal((Noon, Noon), (gossip.FindHeartbeat("row"), gossip.FindHeartbeat("still told")));
    }

    [Fact]
    public void Heartbeats_do_not_accumulate_on_a_node_that_never_reads()
    {
        const int rounds = 100;
        const int rowsPerRound = 50;
        MemoryGossip members = new();
        var me = members.Join('a');
        members.Join('b');
        SnapshotCache cache = new();
        for (var round = 0; round < rounds; round++)
        {
            for (var row = 0; row < rowsPerRound; row++)
            {
                members.Tell('b', $"{TableMetadataKeys.HeartbeatPrefix}{round} {row}", Noon);
                cache.RecordHeartbeat($"own {round} {row}", Noon);
            }

            cache.Observe(me.View);
            for (var row = 0; row < rowsPerRound; row++)
            {
                members.Tell('b', $"{TableMetadataKeys.HeartbeatPrefix}{round} {row}", null);
            }
        }

        Assert.InRange(cache.HeartbeatCount, 1, 2000);
        members.Tell('b', TableMetadataKeys.HeartbeatPrefix + "still told", Noon);
        cache.Observe(me.View);
        var count = cache.HeartbeatCount;
        cache.RecordHeartbeat("still told", Noon);
        Assert.Equal(count, cache.HeartbeatCount);
    }

    [Fact]
    public void Heartbeat_that_is_not_a_time_is_ignored()
    {
        MemoryGossip members = new();
        var me = members.Join('a');
        members.Tell('a', TableMetadataKeys.HeartbeatPrefix + "a", "noon");
        TableGossip gossip = new();
        gossip.Observe(me.View);
        Assert.Null(gossip.FindHeartbeat("a"));
        Assert.Equal(-1, gossip.Version);
    }

    private static async Task<DateTimeOffset?> HeartbeatAsync(ITableClient client, string key) =>
        (await client.ReadAllAsync(Token).InTime()).Find(key)!.Heartbeat;

    private static string[] Told(MemoryTableCluster cluster) =>
        [.. cluster.Gossip.FactsOf('a').Keys.Select(key => key[TableMetadataKeys.HeartbeatPrefix.Length..])];

    private static void Insert(MemoryTableCluster cluster, string key) =>
        Assert.Equal(
            TableOutcome.Done,
            cluster.Register.Decide(new InsertRow(cluster.Register.Table.Version, key, default, IsTerminal: false, Floor: 0)).Outcome);

    private static void Remove(MemoryTableCluster cluster, string key) =>
        Assert.Equal(TableOutcome.Done, cluster.Register.Decide(new RemoveRows([(key, cluster.Register.Table.Rows[key].Stamp)])).Outcome);
}
