using Gossip.Tables;
using Gossip.Tests.Messaging;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>How the client handles the register's answers, and what it refuses itself.</summary>
public sealed class TableClientTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reads_reuse_the_snapshot_and_the_rows_that_did_not_change()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        Insert(cluster, "b");
        var first = await cluster.Client.ReadAllAsync(Token);
        Assert.Same(first, await cluster.Client.ReadAllAsync(Token));

        cluster.Gossip.Tell('b', "something", 1); // another view without news of the table
        Assert.Same(first, await cluster.Client.ReadAllAsync(Token));

        await cluster.Other.HeartbeatAsync("b", Noon, Token);
        var second = await cluster.Client.ReadAllAsync(Token);
        Assert.Same(first.Rows[0], second.Rows[0]);
        Assert.NotSame(first.Rows[1], second.Rows[1]);
        Insert(cluster, "c");
        var third = await cluster.Client.ReadAllAsync(Token);
        Assert.Equal(second.Rows.AsEnumerable(), third.Rows.Take(2), ReferenceEqualityComparer.Instance);
    }

    [Fact]
    public async Task DeleteAll_removes_a_row_that_was_written_after_its_read()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, TableState.HiddenKey);
        cluster.Register.BeforeChange = _ =>
        {
            cluster.Register.BeforeChange = static _ => Task.CompletedTask;
            Insert(cluster, "late");
            return Task.CompletedTask;
        };

        await cluster.Client.DeleteAllAsync(Token);

        Assert.Equal([TableState.HiddenKey], cluster.Register.Table.Rows.Keys);
    }

    [Fact]
    public async Task DeleteAll_keeps_a_hidden_row_that_was_added_after_its_read()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        cluster.Register.BeforeChange = _ =>
        {
            cluster.Register.BeforeChange = static _ => Task.CompletedTask;
            Insert(cluster, TableState.HiddenKey);
            return Task.CompletedTask;
        };

        await cluster.Client.DeleteAllAsync(Token);

        Assert.Equal([TableState.HiddenKey], cluster.Register.Table.Rows.Keys);
    }

    [Fact]
    public async Task DeleteAll_that_fails_after_it_removed_rows_may_have_happened()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        cluster.Register.BeforeChange = _ =>
        {
            Insert(cluster, "late");
            cluster.Register.BeforeRead = () => throw new TableUnavailableException("No majority.", mayHaveHappened: false);
            return Task.CompletedTask;
        };

        Assert.True((await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.DeleteAllAsync(Token))).MayHaveHappened);
    }

    [Fact]
    public async Task Heartbeat_needs_no_call_to_the_register()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        await cluster.Client.HeartbeatAsync("a", Noon, Token);
        Assert.Equal((0, 0, 1), (cluster.Register.Reads, cluster.Register.Changes, cluster.Gossip.Sets));
    }

    [Fact]
    public async Task Swaps_need_no_reads_whether_they_succeed_or_not()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        var swap = await cluster.Client.SwapRowAsync("a", new byte[1], TableSnapshot.Empty, cancellationToken: Token);
        Assert.False(swap.Succeeded);
        swap = await cluster.Client.SwapRowAsync("a", new byte[2], swap.Table, cancellationToken: Token);
        Assert.True(swap.Succeeded);
        Insert(cluster, "b");
        Assert.False((await cluster.Client.SwapRowAsync("a", new byte[3], swap.Table, cancellationToken: Token)).Succeeded);
        Assert.Equal((0, 3), (cluster.Register.Reads, cluster.Register.Changes));
    }

    [Fact]
    public async Task Failed_swap_reads_when_its_answer_brought_no_table()
    {
        await using var cluster = new MemoryTableCluster();
        cluster.Register.AnswersBringTable = false;
        Insert(cluster, "a");
        var swap = await cluster.Client.SwapRowAsync("a", new byte[1], TableSnapshot.Empty, cancellationToken: Token);
        Assert.True((await cluster.Client.SwapRowAsync("a", new byte[2], swap.Table, cancellationToken: Token)).Succeeded);
        Assert.Equal((1, 2), (cluster.Register.Reads, cluster.Register.Changes));
    }

    [Fact]
    public async Task Successful_swap_answers_with_its_own_row_though_a_later_one_is_known()
    {
        await using var cluster = new MemoryTableCluster();
        var first = await cluster.Client.SwapRowAsync("a", new byte[1], TableSnapshot.Empty, cancellationToken: Token);
        cluster.Register.AfterChange = table =>
            cluster.Register.Decide(new UpdateRow(table.Version, "a", table.Rows["a"].Stamp, new byte[3], IsTerminal: false));
        var second = await cluster.Client.SwapRowAsync("a", new byte[2], first.Table, cancellationToken: Token);

        Assert.True(second.Succeeded);
        Assert.Equal(2, Assert.Single(second.Table.Rows).Value.Length);
        Assert.Equal(cluster.Register.Table.Version.Number - 1, second.Table.Version.Number);
    }

    [Fact]
    public async Task Queued_write_keeps_the_bytes_from_the_time_of_the_call()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        var version = (await cluster.Client.ReadAllAsync(Token)).Version;
        var decide = new TaskCompletionSource();
        cluster.Register.BeforeChange = _ => decide.Task;
        var head = cluster.Client.InsertRowAsync("a", new byte[1], version, cancellationToken: Token); // loses, so the next one continues
        byte[] value = [1, 2, 3];
        var next = cluster.Client.InsertRowAsync("b", value, version, cancellationToken: Token);
        Array.Clear(value);
        decide.SetResult();
        Assert.False(await head);
        Assert.True(await next);
        Assert.Equal(new byte[] { 1, 2, 3 }, (await cluster.Client.ReadAllAsync(Token)).Find("b")!.Value);
    }

    [Fact]
    public async Task Too_large_key_or_row_is_refused_before_anything_is_sent()
    {
        await using var cluster = new MemoryTableCluster();
        var (client, version) = (cluster.Client, default(TableVersion));
        var largest = new byte[TableLimits.MaxRowBytes];
        var longest = new string('k', TableLimits.MaxKeyBytes - 2) + "é"; // of two bytes

        var error = await Assert.ThrowsAsync<TableLimitException>(
            () => client.InsertRowAsync("a", new byte[largest.Length + 1], version, cancellationToken: Token));
        Assert.Equal((largest.Length + 1, largest.Length), (error.Size, error.Limit));
        await Assert.ThrowsAsync<TableLimitException>(() => client.UpdateRowAsync("a", new byte[largest.Length + 1], "1", version, cancellationToken: Token));
        error = await Assert.ThrowsAsync<TableLimitException>(() => client.InsertRowAsync(longest + "k", largest, version, cancellationToken: Token));
        Assert.Equal((TableLimits.MaxKeyBytes + 1, TableLimits.MaxKeyBytes), (error.Size, error.Limit));
        await Assert.ThrowsAsync<TableLimitException>(() => client.UpdateRowAsync(longest + "k", largest, "1", version, cancellationToken: Token));
        await Assert.ThrowsAsync<TableLimitException>(() => client.ReadRowAsync(longest + "k", Token));
        await Assert.ThrowsAsync<TableLimitException>(() => client.HeartbeatAsync(longest + "k", Noon, Token));
        Assert.Equal((0, 0, 0), (cluster.Register.Reads, cluster.Register.Changes, cluster.Gossip.Sets));

        Assert.True(await client.InsertRowAsync(longest, largest, version, cancellationToken: Token));
        Assert.Equal(largest.Length, (await client.ReadRowAsync(longest, Token)).Rows[0].Value.Length);
    }

    [Theory]
    [InlineData("")]
    [InlineData("half \ud800")]
    [InlineData("replaced \ufffd")]
    public async Task Invalid_key_is_refused_before_anything_is_sent(string key)
    {
        await using var cluster = new MemoryTableCluster();
        var client = cluster.Client;
        await Assert.ThrowsAsync<ArgumentException>(() => client.ReadRowAsync(key, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => client.InsertRowAsync(key, default, default, cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentException>(() => client.UpdateRowAsync(key, default, "1", default, cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentException>(() => client.HeartbeatAsync(key, Noon, Token));
        Assert.Equal((0, 0, 0), (cluster.Register.Reads, cluster.Register.Changes, cluster.Gossip.Sets));
    }

    [Fact]
    public async Task Full_table_refuses_an_insert_and_keeps_all_rows()
    {
        await using var cluster = new MemoryTableCluster();
        var row = new byte[TableLimits.MaxRowBytes];
        var count = 0;
        while (true)
        {
            var table = await cluster.Client.ReadAllAsync(Token);
            try
            {
                Assert.True(await cluster.Client.InsertRowAsync($"row{count}", row, table.Version, cancellationToken: Token));
                count++;
            }
            catch (TableLimitException e)
            {
                Assert.Equal(TableLimits.MaxApplicationBytes, e.Limit);
                Assert.InRange(e.Size, e.Limit + 1, e.Limit + row.Length);
                break;
            }
        }

        var full = await cluster.Client.ReadAllAsync(Token);
        Assert.Equal((count, count), (full.Rows.Length, full.Version.Number));
        Assert.True(await cluster.Client.UpdateRowAsync("row0", default, full.Find("row0")!.Etag, full.Version, cancellationToken: Token));
    }

    [Fact]
    public async Task Table_holds_ten_thousand_rows()
    {
        const int rows = 10_000;
        const int rowBytes = 200;
        await using var cluster = new MemoryTableCluster();
        for (var i = 0; i < rows; i++)
        {
            Assert.Equal(
                TableOutcome.Done,
                cluster.Register.Decide(
                    new InsertRow(cluster.Register.Table.Version, $"10.0.{i / 256}.{i % 256}:11111@1", new byte[rowBytes], i % 2 == 0, Floor: 0)).Outcome);
        }

        var table = await cluster.Client.ReadAllAsync(Token);
        Assert.Equal((rows, rows), (table.Rows.Length, table.Version.Number));
        Assert.All(table.Rows, row => Assert.Same(row, table.Find(row.Key)));
        Assert.True(await cluster.Client.CleanupDefunctAsync(Noon, _ => DateTimeOffset.MinValue, cancellationToken: Token));
        var after = await cluster.Other.ReadAllAsync(Token);
        Assert.Equal((rows / 2, rows + 1), (after.Rows.Length, after.Version.Number));
    }

    [Fact]
    public async Task Table_at_its_last_version_refuses_inserts()
    {
        await using var cluster = new MemoryTableCluster();
        cluster.Register.Decide(new InsertRow(default, "a", default, IsTerminal: false, Floor: int.MaxValue));
        var table = await cluster.Client.ReadAllAsync(Token);
        var error = await Assert.ThrowsAsync<TableLimitException>(() => cluster.Client.InsertRowAsync("b", default, table.Version, cancellationToken: Token));
        Assert.Equal(int.MaxValue, error.Limit);
    }

    [Fact]
    public async Task Operation_unknown_to_the_voters_gets_its_own_exception()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "b");
        var version = cluster.Register.Table.Version;
        foreach (var answer in new[] { TableFormat.Encode(new TableResult(TableOutcome.Unknown, default)), [0xff] })
        {
            cluster.Register.Answer = answer;
            await Assert.ThrowsAsync<TableOperationUnknownException>(() => cluster.Client.InsertRowAsync("a", default, version, cancellationToken: Token));
            await Assert.ThrowsAsync<TableOperationUnknownException>(() => cluster.Client.DeleteAllAsync(Token));
        }
    }

    [Fact]
    public async Task Calls_except_heartbeats_need_a_majority()
    {
        await using var cluster = new MemoryTableCluster();
        Insert(cluster, "a");
        var table = await cluster.Client.ReadAllAsync(Token);
        cluster.Register.BeforeChange = _ => throw new TableUnavailableException("No majority.", mayHaveHappened: true);
        Assert.True((await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.DeleteAllAsync(Token))).MayHaveHappened);
        cluster.Register.BeforeRead = () => throw new TableUnavailableException("No majority.", mayHaveHappened: false);

        await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.ReadAllAsync(Token));
        await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.ReadRowAsync("a", Token));
        await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.CleanupDefunctAsync(Noon, cancellationToken: Token));
        Assert.False((await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.DeleteAllAsync(Token))).MayHaveHappened);
        await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.Client.InsertRowAsync("b", default, table.Version, cancellationToken: Token));
        await Assert.ThrowsAsync<TableUnavailableException>(
            () => cluster.Client.InsertRowAsync("b", default, new TableVersion(1, "junk"), cancellationToken: Token));
        await cluster.Client.HeartbeatAsync("a", Noon, Token); // which needs none
    }

    [Fact]
    public async Task Cancelled_call_throws_and_changes_nothing()
    {
        await using var cluster = new MemoryTableCluster();
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Client.ReadAllAsync(cancelled.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Client.InsertRowAsync("a", default, default, cancellationToken: cancelled.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Client.HeartbeatAsync("a", Noon, cancelled.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Client.TakeTurnAsync(cancelled.Token));
        Assert.Equal(0, cluster.Register.Table.Version.Number);
    }

    [Fact]
    public async Task Calls_after_a_stop_throw_and_change_nothing()
    {
        await using var cluster = new MemoryTableCluster();
        var client = cluster.Client;
        await cluster.StopAsync();
        foreach (var call in new Func<Task>[]
        {
            () => client.ReadAllAsync(Token),
            () => client.ReadRowAsync("a", Token),
            () => client.InsertRowAsync("a", default, default, cancellationToken: Token),
            () => client.InsertRowAsync("a", default, new TableVersion(0, "junk"), cancellationToken: Token),
            () => client.UpdateRowAsync("a", default, "1", default, cancellationToken: Token),
            () => client.HeartbeatAsync("a", Noon, Token),
            () => client.CleanupDefunctAsync(Noon, cancellationToken: Token),
            () => client.DeleteAllAsync(Token),
            () => client.TakeTurnAsync(Token),
        })
        {
            Assert.Equal(GossipNodeState.Stopped, (await Assert.ThrowsAsync<GossipStateException>(call)).State);
        }

        Assert.Equal((0, 0, 0), (cluster.Register.Reads, cluster.Register.Changes, cluster.Gossip.Sets));
    }

    [Fact]
    public async Task TakeTurnAsync_returns_without_a_turn_after_the_timeout()
    {
        await using var cluster = new MemoryTableCluster(new TableOptions { OperationTimeout = TimeSpan.FromMilliseconds(1) });
        await using var turn = await cluster.Client.TakeTurnAsync(Token);
        await using var none = await cluster.Other.TakeTurnAsync(Token);
        Assert.NotSame(turn, none);
    }

    [Fact]
    public async Task Clock_floor_applies_to_the_first_commit_only()
    {
        var clock = new TestClock(); // which begins where the floor does
        clock.Advance(TimeSpan.FromDays(100));
        await using var cluster = new MemoryTableCluster(new TableOptions { VersionFloor = TableVersionFloor.Clock }, clock);
        Assert.True(await cluster.Client.InsertRowAsync("a", default, default, cancellationToken: Token));
        var first = (await cluster.Client.ReadAllAsync(Token)).Version;
        Assert.Equal(100 * 24 * 3600 * ClockVersionFloor.PerSecond, first.Number);

        clock.Advance(TimeSpan.FromDays(1));
        Assert.True(await cluster.Client.InsertRowAsync("b", default, first, cancellationToken: Token));
        Assert.Equal(first.Number + 1, (await cluster.Client.ReadAllAsync(Token)).Version.Number);
        await cluster.Client.DeleteAllAsync(Token);
        Assert.True(await cluster.Client.InsertRowAsync("a", default, (await cluster.Client.ReadAllAsync(Token)).Version, cancellationToken: Token));
        Assert.Equal(first.Number + 3, (await cluster.Client.ReadAllAsync(Token)).Version.Number);
    }

    [Fact]
    public void Clock_floor_rises_with_time_up_to_a_limit()
    {
        Assert.Equal(0, ClockVersionFloor.At(ClockVersionFloor.Origin.AddYears(-1)));
        Assert.Equal(0, ClockVersionFloor.At(ClockVersionFloor.Origin));
        Assert.Equal(2, ClockVersionFloor.At(ClockVersionFloor.Origin.AddSeconds(1)));
        var last = new DateTimeOffset(2054, 10, 10, 0, 0, 0, TimeSpan.Zero);
        Assert.InRange(ClockVersionFloor.At(last), 1, int.MaxValue - ClockVersionFloor.Headroom - 1);
        Assert.Equal(1_879_048_191, ClockVersionFloor.At(last.AddDays(1)));
        Assert.Equal(1_879_048_191, ClockVersionFloor.At(DateTimeOffset.MaxValue));
    }

    private static void Insert(MemoryTableCluster cluster, string key) =>
        Assert.Equal(
            TableOutcome.Done,
            cluster.Register.Decide(new InsertRow(cluster.Register.Table.Version, key, new byte[] { 1 }, IsTerminal: false, Floor: 0)).Outcome);
}
