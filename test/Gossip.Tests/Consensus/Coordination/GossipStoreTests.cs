using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The store as users call it.</summary>
public sealed class GossipStoreTests
{
    private readonly MemoryCoordination _cluster = new();
    private readonly MemoryUser _ann;
    private readonly MemoryUser _bob;

    public GossipStoreTests() => (_ann, _bob) = (new MemoryUser(_cluster), new MemoryUser(_cluster));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Entry_is_written_read_and_removed()
    {
        var written = await _ann.Store.SetAsync("color", "blue", cancellationToken: Token);
        var read = await _bob.Store.GetAsync("color", Token);

        Assert.Equal(("blue", written!.Version), (read!.ReadText(), read.Version));
        Assert.True(await _bob.Store.DeleteAsync("color", cancellationToken: Token));
        Assert.False(await _bob.Store.DeleteAsync("color", cancellationToken: Token));
        Assert.Null(await _ann.Store.GetAsync("color", Token));
    }

    [Fact]
    public async Task Values_need_no_registered_type()
    {
        await RoundTripAsync(42);
        await RoundTripAsync(ulong.MaxValue);
        await RoundTripAsync(2.5);
        await RoundTripAsync(true);
        await RoundTripAsync("42");
        await RoundTripAsync(DayOfWeek.Friday);
        await RoundTripAsync(TimeSpan.FromSeconds(3));
        await RoundTripAsync(new Settings(3));
        await RoundTripAsync(new List<Settings> { new(1), new(2) });
        await _ann.Store.SetAsync<object>("key", "declared as an object", Token);

        Assert.Equal("declared as an object", await _bob.Store.GetAsync<string>("key", Token));
        await Assert.ThrowsAsync<PayloadException>(() => _bob.Store.GetAsync<Settings>("key", Token));
        Assert.Null(await _bob.Store.GetAsync<Settings>("missing", Token));
        Assert.Null(await _bob.Store.GetAsync<int?>("missing", Token));
        Assert.Equal("declared as an object", await _bob.Store.GetAsync<object>("key", Token));
        Assert.Equal("declared as an object", (await _bob.Store.GetAsync<MessagePayload>("key", Token)).ReadText());

        async Task RoundTripAsync<T>(T value)
        {
            await _ann.Store.SetAsync("key", value, Token);
            Assert.Equal(value, await _bob.Store.GetAsync<T>("key", Token));
        }
    }

    [Fact]
    public async Task Number_that_was_set_is_incremented_and_read()
    {
        await _ann.Store.SetAsync("n", 42, Token);
        await _ann.Store.CommitAsync(static changes => changes.Set("m", -5L), Token);

        Assert.Equal((43, -4), (await _bob.Store.IncrementAsync("n", Token), await _bob.Store.IncrementAsync("m", Token)));
        Assert.Equal(43, await _bob.Store.GetAsync<int?>("n", Token));
        Assert.Equal(43m, await _bob.Store.GetAsync<decimal>("n", Token));
        Assert.Equal(-4.0, await _bob.Store.GetAsync<double>("m", Token));
        await Assert.ThrowsAsync<PayloadException>(() => _bob.Store.GetAsync<uint>("m", Token));
    }

    /// <summary>Released versions wrote these bytes, and needed the registrations to do so.</summary>
    [Fact]
    public async Task Registered_types_keep_their_bytes_and_are_read_without_registration()
    {
        _ann.Types.Register<int>(MessageTypeNumber.FirstUser);
        _ann.Types.Register<Settings>(MessageTypeNumber.FirstUser + 1);
        var (number, settings) = (await _ann.Store.SetAsync("n", 42, Token), await _ann.Store.SetAsync("settings", new Settings(3), Token));

        Assert.Equal((PayloadKind.MessagePack, "2A"), (number!.Value.Kind, Convert.ToHexString(number.Value.Encoded.Span)));
        Assert.Equal(settings!.Value.Encoded, (await _bob.Store.SetAsync("same", new Settings(3), Token))!.Value.Encoded);
        Assert.Equal((42, new Settings(3)), (await _bob.Store.GetAsync<int>("n", Token), await _bob.Store.GetAsync<Settings>("settings", Token)));
    }

    [Fact]
    public async Task Value_that_could_not_be_read_back_is_refused()
    {
        await Assert.ThrowsAsync<PayloadException>(() => _ann.Store.SetAsync("key", new System.Text.StringBuilder("lost"), Token));
        await Assert.ThrowsAsync<PayloadException>(() => _ann.Store.SetAsync("key", Token, cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentNullException>(() => _ann.Store.SetAsync("key", (Settings?)null, Token));
        Assert.Null(await _ann.Store.GetAsync("key", Token));
    }

    [Fact]
    public async Task Conditions_decide_whether_a_write_happens()
    {
        var held = await _ann.Locks.AcquireAsync("x", cancellationToken: Token);
        var first = await _ann.Store.SetAsync("a", "1", new() { IfAbsent = true, While = held }, Token);
        Assert.Null(await _ann.Store.SetAsync("a", "2", new() { IfAbsent = true }, Token));
        Assert.Null(await _ann.Store.SetAsync("a", "2", new() { IfVersion = first!.Version - 1 }, Token));
        Assert.NotNull(await _ann.Store.SetAsync("a", "2", new() { IfVersion = first.Version }, Token));
        Assert.False(await _ann.Store.DeleteAsync("a", first.Version, Token));

        await held.ReleaseAsync();
        await Assert.ThrowsAsync<LockLostException>(() => _ann.Store.SetAsync("a", "3", new() { While = held }, Token));
        Assert.Equal("2", (await _ann.Store.GetAsync("a", Token))!.ReadText());
    }

    [Fact]
    public async Task Write_after_Lost_fails_while_the_voters_still_list_the_lock()
    {
        var held = await _ann.Locks.AcquireAsync("x", cancellationToken: Token);
        _ann.Node.Expire();
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.NotNull(await _bob.Locks.FindAsync("x", Token));

        await Assert.ThrowsAsync<LockLostException>(() => _ann.Store.SetAsync("a", "1", new() { While = held }, Token));
        await Assert.ThrowsAsync<LockLostException>(() => _ann.Store.SetAsync("a", "1", new() { BoundTo = held }, Token));
        await Assert.ThrowsAsync<LockLostException>(() => _ann.Store.CommitAsync(changes => changes.While(held).Increment("a", 1), Token));
        Assert.Null(await _bob.Store.GetAsync("a", Token));
    }

    [Fact]
    public async Task Entry_ends_with_its_lock()
    {
        var held = await _ann.Locks.AcquireAsync("x", cancellationToken: Token);
        await _ann.Store.SetAsync("a", "1", new() { BoundTo = held }, Token);
        _ann.Node.End();
        Assert.Null(await _ann.Store.GetAsync("a", Token));
        var error = await Assert.ThrowsAsync<LockLostException>(() => _ann.Store.SetAsync("a", "1", new() { BoundTo = held }, Token));
        Assert.Equal("x", error.Name);
    }

    [Fact]
    public async Task Number_counts_until_it_is_no_number()
    {
        Assert.Equal(1, await _ann.Store.IncrementAsync("visits", cancellationToken: Token));
        Assert.Equal(-4, await _bob.Store.IncrementAsync("visits", -5, Token));
        Assert.Equal("-4", (await _ann.Store.GetAsync("visits", Token))!.ReadText());
        await _ann.Store.SetAsync("visits", "many", cancellationToken: Token);
        var error = await Assert.ThrowsAsync<StoreNumberException>(() => _ann.Store.IncrementAsync("visits", cancellationToken: Token));
        Assert.Contains("'visits'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transaction_changes_all_or_nothing()
    {
        var from = await _ann.Store.SetAsync("from", "tea", cancellationToken: Token);
        await _ann.Store.SetAsync("to", "full", cancellationToken: Token);
        Assert.False(await _ann.Store.CommitAsync(changes => changes.IfAbsent("to").Set("to", from!.Value).Delete("from"), Token));
        Assert.Equal(["from tea", "to full"], await ListAsync());
        Assert.True(await _ann.Store.CommitAsync(
            changes => changes.IfVersion("from", from!.Version).Set("to", from.Value).Delete("from").Increment("moves", 1), Token));
        Assert.Equal(["moves 1", "to tea"], await ListAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => _ann.Store.CommitAsync(static twice => twice.Delete("a").Delete("a"), Token));
    }

    [Fact]
    public async Task Limits_are_named_and_nothing_is_written()
    {
        var value = new byte[GossipStore.MaxValueSize];
        Assert.Equal(
            GossipStore.MaxValueSize + 1,
            (await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Store.SetAsync("a", new byte[value.Length + 1], cancellationToken: Token))).Size);
        Assert.Equal(
            512,
            (await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Store.SetAsync(new string('a', 513), value, cancellationToken: Token))).Limit);
        Assert.Equal(StoreTransaction.MaxCount, (await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Store.CommitAsync(
            static many => _ = Enumerable.Range(0, 129).Sum(i => many.Delete($"{i}") is null ? 1 : 0), Token))).Limit);
        Assert.Equal(StoreTransaction.MaxSize, (await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Store.CommitAsync(
            three => three.Set("a", value).Set("b", value).Set("c", value), Token))).Limit);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _ann.Store.SetAsync("a", value, new() { TimeToLive = TimeSpan.Zero }, Token));
        Assert.Empty(await _ann.Store.ListAsync(cancellationToken: Token));

        var full = await Assert.ThrowsAsync<CoordinationLimitException>(async () =>
        {
            for (var i = 0; i < 64; i++)
            {
                await _ann.Store.SetAsync($"{i}", value, cancellationToken: Token);
            }
        });
        Assert.Equal(51 * 1024 * 1024, full.Limit);
        Assert.Contains("share 'application'", full.Message, StringComparison.Ordinal);
        Assert.True(full.Size > full.Limit);
        Assert.Equal(full.Limit / (value.Length + 50), (await _ann.Store.ListAsync(cancellationToken: Token)).Count);
    }

    [Fact]
    public async Task Watch_returns_the_present_entries_and_then_each_change()
    {
        await _ann.Store.CommitAsync(static two => two.Set("a/1", "x").Set("a/2", "x").Set("b", "x"), Token);
        await using var changes = _bob.Store.WatchAsync("a/", cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["a/1 x", "a/2 x"], await ReadAsync(changes, 2));

        await _ann.Store.SetAsync("a/1", "y", cancellationToken: Token);
        await _ann.Store.SetAsync("a/1", "z", cancellationToken: Token);
        await _ann.Store.SetAsync("b", "y", cancellationToken: Token);
        await _ann.Store.DeleteAsync("a/2", cancellationToken: Token);
        Assert.Equal(["a/1 y", "a/1 z", "a/2 -"], await ReadAsync(changes, 3));
    }

    [Fact]
    public async Task Watch_continues_at_a_position_and_repeats_a_transaction_that_was_cut()
    {
        await _ann.Store.SetAsync("a", "x", cancellationToken: Token);
        await _ann.Store.SetAsync("b", "x", cancellationToken: Token);
        var start = (await FirstAsync(_bob.Store.WatchAsync("b", cancellationToken: Token))).Position;
        await _ann.Store.SetAsync("a", "y", cancellationToken: Token);
        await _ann.Store.CommitAsync(static two => two.Set("a", "z").Set("b", "z"), Token);

        await using var changes = _bob.Store.WatchAsync(after: start, cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["a y", "a z"], await ReadAsync(changes, 2));
        await using var again = _bob.Store.WatchAsync(after: changes.Current.Position, cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["a z", "b z"], await ReadAsync(again, 2));
        await _ann.Store.DeleteAsync("a", cancellationToken: Token);
        await using var last = _bob.Store.WatchAsync(after: again.Current.Position, cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["a -"], await ReadAsync(last, 1));
    }

    [Fact]
    public async Task Watch_that_was_too_slow_says_so_and_returns_all_entries()
    {
        await _ann.Store.CommitAsync(static two => two.Set("a", "x").Set("b", "x").Set("c", "x"), Token);
        await using var changes = _bob.Store.WatchAsync(cancellationToken: Token).GetAsyncEnumerator(Token);
        await ReadAsync(changes, 3);
        await _ann.Store.DeleteAsync("b", cancellationToken: Token);
        for (var i = 0; i <= ChangeLog.MaxCount; i++)
        {
            await _ann.Store.IncrementAsync("d", cancellationToken: Token);
        }

        Assert.True(await changes.MoveNextAsync());
        Assert.Equal(("b", null, true), (changes.Current.Key, changes.Current.Entry, changes.Current.HasGap));
        foreach (var (key, value) in new[] { ("a", "x"), ("c", "x"), ("d", "1025") })
        {
            Assert.True(await changes.MoveNextAsync());
            Assert.Equal((key, value, false), (changes.Current.Key, changes.Current.Entry?.ReadText(), changes.Current.HasGap));
        }
    }

    private static async Task<StoreChange> FirstAsync(IAsyncEnumerable<StoreChange> changes)
    {
        await using var reader = changes.GetAsyncEnumerator(Token);
        Assert.True(await reader.MoveNextAsync());
        return reader.Current;
    }

    private static async Task<List<string>> ReadAsync(IAsyncEnumerator<StoreChange> changes, int count)
    {
        List<string> read = [];
        while (read.Count < count && await changes.MoveNextAsync())
        {
            Assert.False(changes.Current.HasGap);
            read.Add($"{changes.Current.Key} {changes.Current.Entry?.ReadText() ?? "-"}");
        }

        return read;
    }

    [Fact]
    public void Watch_at_a_position_that_the_store_has_not_reached_reports_a_gap()
    {
        var state = CoordinationState.Empty.Apply(new WriteStore([], [new SetEntry("a", PayloadKind.Text, default)]) { Floor = 5 }, out _);
        var reader = new WatchCursor("", position: 7);
        Assert.True(Read(reader, CoordinationState.Empty).Single() is { HasGap: true, Change: { Key: "", Entry: null } });
        Assert.True(Read(reader, state).Single() is { HasGap: false, Change.Key: "a" });
        Assert.True(Read(new WatchCursor("", position: 7), state).Single().HasGap);

        static IEnumerable<(StoredChange Change, long Position, bool HasGap)> Read(WatchCursor reader, CoordinationState state) =>
            reader.Read(reader.Question.Answer(state, Guid.Empty));
    }

    private async Task<IEnumerable<string>> ListAsync() =>
        (await _ann.Store.ListAsync(cancellationToken: Token)).Select(static entry => $"{entry.Key} {entry.ReadText()}");

    private sealed record Settings(int Size);
}
