using System.Collections.Concurrent;
using Gossip.Coordination;
using Gossip.Testing;
using Gossip.Tests.Paxos;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Many watches on one node, in virtual time.</summary>
[Virtual]
public sealed class NodeWatchesTests : IDisposable
{
    /// <summary>More than one announcement holds.</summary>
    private const int Many = CoordinationInquiry.MaxWatched + 44;

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(Token);
    private readonly ConcurrentQueue<string> _reads = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }

    [Fact]
    public async Task Write_makes_only_the_watches_of_its_key_read()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var reader = await AddReaderAsync(cluster);
        for (var i = 0; i < Many; i++)
        {
            _ = CountReadsAsync(reader, new StoreQuery(ReadKind.Entries, $"job/{i:D4}"));
        }

        _ = CountReadsAsync(reader, new StoreQuery(ReadKind.Entries, "job/000"));
        _ = CountReadsAsync(reader, new StoreQuery(ReadKind.Holder, "leader"));
        _ = CountReadsAsync(reader, new StoreQuery(ReadKind.Holder, "other leader"));
        await cluster.UntilAsync(() => _reads.Distinct().Count() == Many + 3, cancellationToken: Token);
        await WriteAndRestAsync("first");
        await WriteAndRestAsync("second");
        _reads.Clear();

        await WriteAndRestAsync("job/unwatched");
        await WriteAndRestAsync("job/0007");
        Assert.Equal(["job/000", "job/0007"], _reads.Order(StringComparer.Ordinal));

        _reads.Clear();
        var held = await cluster.RunAsync(cluster["a"].Locks.AcquireAsync("leader", cancellationToken: Token), Token);
        await cluster.AdvanceAsync(2 * WatchFilter.Period, Token);
        await cluster.RunAsync(held.DisposeAsync().AsTask(), Token);
        await cluster.AdvanceAsync(2 * WatchFilter.Period, Token);
        Assert.Equal(["leader", "leader"], _reads);

        async Task WriteAndRestAsync(string key)
        {
            await cluster.RunAsync(cluster["a"].Store.SetAsync(key, 1, Token), Token);
            await cluster.AdvanceAsync(2 * WatchFilter.Period, Token);
        }
    }

    [Fact]
    public async Task Sleeping_watch_has_no_gap_after_the_log_has_dropped_its_neighbours()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var writer = cluster["a"].Store;
        var reader = await AddReaderAsync(cluster);
        ConcurrentQueue<StoreChange> changes = [];
        await cluster.RunAsync(writer.SetAsync("job/0500/quiet", 0, Token), Token);
        for (var i = 0; i < 2 * NodeWatches.FewWatches; i++)
        {
            _ = FollowAsync(reader, $"job/{500 + i:D4}/quiet", changes.Enqueue);
        }

        await cluster.UntilAsync(() => !changes.IsEmpty, cancellationToken: Token);
        foreach (var part in Enumerable.Range(0, 3 * ChangeLog.MaxCount).Chunk(StoreTransaction.MaxCount))
        {
            await cluster.RunAsync(writer.CommitAsync(edits => Array.ForEach(part, i => edits.Set($"job/{i:D4}/busy", i)), Token), Token);
            await cluster.AdvanceAsync(WatchFilter.Period, Token);
        }

        await cluster.RunAsync(writer.SetAsync("job/0500/quiet", 1, Token), Token);
        await cluster.UntilAsync(() => changes.Count > 1, cancellationToken: Token);

        Assert.Equal([0, 1], changes.Select(static change => change.Entry!.Read<int>()));
        Assert.DoesNotContain(changes, static change => change.HasGap);
    }

    /// <summary>Watches begin at random times, while keys are written and nodes are cut off. Each must see every later value of its keys, in order.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_watch_sees_each_change_of_its_prefix(int seed)
    {
        var random = new Random(seed);
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var reader = await AddReaderAsync(cluster);
        List<(string Key, int Value)> written = [];
        List<(string Prefix, ConcurrentQueue<(string Key, int Value)> Seen)> watches = [];
        var start = (await cluster.RunAsync(cluster["a"].Store.SetAsync("start", 0, Token), Token))!.Version;
        for (var step = 0; step < 150; step++)
        {
            if (random.Next(4) == 0)
            {
                var prefix = Draw(random.Next(1, 4));
                ConcurrentQueue<(string, int)> seen = [];
                watches.Add((prefix, seen));
                _ = FollowAsync(random.Next(3) == 0 ? cluster["a"] : reader, prefix, change => seen.Enqueue((change.Key, change.Entry!.Read<int>())), start);
            }

            if (step % 25 == 10)
            {
                cluster.Cut("reader");
            }
            else if (step % 25 == 15)
            {
                cluster.Heal();
            }

            written.Add((Draw(3), step));
            await cluster.RunAsync(cluster["a"].Store.SetAsync(written[^1].Key, step, Token), Token);
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(60)), Token);
        }

        await cluster.UntilAsync(() => watches.TrueForAll(watch => watch.Seen.Count >= Expected(watch.Prefix).Count), cancellationToken: Token);
        Assert.All(watches, watch => Assert.Equal(Expected(watch.Prefix), watch.Seen));

        string Draw(int length) => random.GetString("xyz", length);

        List<(string Key, int Value)> Expected(string prefix) => written.FindAll(write => write.Key.StartsWith(prefix, StringComparison.Ordinal));
    }

    [Fact]
    public void Summary_names_a_lock_that_was_granted_and_released_again_until_too_many_follow()
    {
        var state = CoordinationState.Empty;
        var lease = Apply(new OpenLease(PaxosCluster.Life(1), CoordinationLimits.DefaultLeaseTime, "here")).Number;
        var before = state.Version;

        TakeAndRelease(1);
        Assert.Equal([new WatchedName("lock 1", IsLock: true)], ChangeSummary.Of(state, before)!.Locks);

        Enumerable.Range(2, HolderChanges.MaxCount / 2).ToList().ForEach(TakeAndRelease);
        Assert.False(ChangeSummary.Of(state, before)!.AreLocksKnown);
        Assert.True(ChangeSummary.Of(state, state.Version) is { AreLocksKnown: true, Locks.IsEmpty: true });

        void TakeAndRelease(int request)
        {
            Apply(new RequestLock(lease, request, $"lock {request}", new LockSharing(1, false), Waits: false));
            Apply(new ReleaseLock(lease, request));
        }

        CoordinationResult Apply(CoordinationChange change)
        {
            state = state.Apply(change, out var result);
            return result;
        }
    }

    [Fact]
    public async Task Watch_that_begins_before_there_are_voters_waits_for_them()
    {
        await using var cluster = await MemoryNodes.StartAsync(["seed"], static options => options.Table = null, cancellationToken: Token);
        var first = await AddVoterAsync("a");
        ConcurrentQueue<StoreChange> changes = [];
        var watch = FollowAsync(first, "config/", changes.Enqueue);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45), Token);
        Assert.Null(first.Coordination.Host);

        await AddVoterAsync("b");
        var last = await AddVoterAsync("c");
        await cluster.UntilAsync(() => first.Coordination.Host is not null, cancellationToken: Token);
        await cluster.RunAsync(last.Store.SetAsync("config/a", 1, Token), Token);

        Assert.False(watch.IsCompleted);
        await cluster.UntilAsync(() => !changes.IsEmpty, cancellationToken: Token);

        Task<GossipNode> AddVoterAsync(string name) => cluster.AddAsync(name, static options => options.Table = new() { InitialNodes = 3 }, Token);
    }

    [Fact]
    public async Task Watch_that_begins_as_its_node_is_cut_off_waits()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var reader = await AddReaderAsync(cluster);
        ConcurrentQueue<StoreChange> changes = [];

        cluster.Cut("reader");
        var watch = reader.Coordination.WatchAsync(static () => new StoreQuery(ReadKind.Entries), _end.Token).CountAsync(Token).AsTask();
        _ = FollowAsync(reader, "config/", changes.Enqueue);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45), Token);
        cluster.Heal();
        await cluster.RunAsync(cluster["a"].Store.SetAsync("config/a", 1, Token), Token);

        Assert.False(watch.IsCompleted);
        await cluster.UntilAsync(() => !changes.IsEmpty, TimeSpan.FromMinutes(2), Token);
    }

    private static Task<GossipNode> AddReaderAsync(GossipTestCluster cluster) =>
        cluster.AddAsync("reader", static options => options.Table!.Votes = false, Token);

    private async Task CountReadsAsync(GossipNode node, StoreQuery question)
    {
        await foreach (var _ in node.Coordination.WatchAsync(() => question, _end.Token))
        {
            _reads.Enqueue(question.Key);
        }
    }

    private async Task FollowAsync(GossipNode node, string prefix, Action<StoreChange> onChange, long after = 0)
    {
        await foreach (var change in node.Store.WatchAsync(prefix, after, _end.Token))
        {
            onChange(change);
        }
    }
}
