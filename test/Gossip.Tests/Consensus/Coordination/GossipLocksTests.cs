using System.Diagnostics.CodeAnalysis;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Locks and elections as users call them.</summary>
[Real]
public sealed class GossipLocksTests
{
    private readonly MemoryCoordination _cluster = new();
    private readonly MemoryUser _ann;
    private readonly MemoryUser _bob;

    public GossipLocksTests() => (_ann, _bob) = (new MemoryUser(_cluster), new MemoryUser(_cluster));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Lock_passes_to_the_next_node_when_it_is_disposed()
    {
        Task<GossipLock> waiting;
        GossipLock first;
        await using (first = await _ann.Locks.AcquireAsync("x", cancellationToken: Token))
        {
            Assert.Null(await _bob.Locks.TryAcquireAsync("x", cancellationToken: Token));
            waiting = _bob.Locks.AcquireAsync("x", cancellationToken: Token);
            Assert.Equal(first.Token, (await _bob.Locks.FindAsync("x", Token))?.Token);
        }

        await using var second = await waiting;
        Assert.True(second.Token > first.Token && second.IsHeld && !first.IsHeld && first.Lost.IsCancellationRequested);
        Assert.Equal(second.Token, (await _ann.Locks.FindAsync("x", Token))?.Token);
    }

    [Fact]
    public async Task Shared_requests_and_permits_hold_a_lock_together()
    {
        var (reader, pool) = (new LockOptions { Shared = true }, new LockOptions { Permits = 2 });
        foreach (var (name, options) in new[] { ("book", reader), ("pool", pool) })
        {
            await _ann.Locks.AcquireAsync(name, options, Token);
            await _bob.Locks.AcquireAsync(name, options, Token);
        }

        Assert.Null(await _ann.Locks.TryAcquireAsync("book", cancellationToken: Token));
        Assert.Null(await _ann.Locks.TryAcquireAsync("pool", options: pool, cancellationToken: Token));
        Assert.Equal(
            ["book True", "book True", "pool False", "pool False"],
            (await _ann.Locks.ListAsync(cancellationToken: Token)).Select(static holder => $"{holder.Name} {holder.IsShared}"));
        await Assert.ThrowsAsync<LockTermsException>(() => _ann.Locks.AcquireAsync("pool", cancellationToken: Token));
    }

    [Fact]
    public async Task Bad_names_and_permits_are_refused_with_the_limit()
    {
        var name = new string('é', GossipLocks.MaxNameSize);
        var error = await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Locks.AcquireAsync(name, cancellationToken: Token));
        Assert.Equal((1024, 512), (error.Size, error.Limit));
        await Assert.ThrowsAsync<CoordinationLimitException>(() => _ann.Locks.AcquireAsync("x", new LockOptions { Permits = 0 }, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => _ann.Locks.AcquireAsync("\ud800", cancellationToken: Token));
        Assert.Empty(_cluster.State.Locks.Locks);
    }

    [Fact]
    public async Task Leader_that_loses_its_lease_stops_its_work_and_stands_again()
    {
        var (ann, bob) = (new Work(), new Work());
        using var stop = new CancellationTokenSource();
        var elections = new[]
        {
            _ann.Locks.LeadAsync("job", ann.RunAsync, cancellationToken: stop.Token),
            _bob.Locks.LeadAsync("job", bob.RunAsync, cancellationToken: stop.Token),
        };
        await ann.BeganAsync(1);

        _ann.Node.End();
        await bob.BeganAsync(1);

        await Awaiting.UntilAsync(() => _cluster.State.FindLock("job")!.Waiting.Count == 1);
        _bob.Node.End();
        await ann.BeganAsync(2);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => elections[0]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => elections[1]);
        Assert.Null(await _ann.Locks.FindAsync("job", Token));
    }

    [Fact]
    public async Task Leader_whose_work_ends_with_the_lock_stands_again()
    {
        var count = 0;
        using var stop = new CancellationTokenSource();
        var election = _ann.Locks.LeadAsync("job", WorkAsync, cancellationToken: stop.Token);
        for (var term = 1; term <= 3; term++)
        {
            await Awaiting.UntilAsync(() => Volatile.Read(ref count) == term);
            _ann.Node.End();
        }

        await Awaiting.UntilAsync(() => Volatile.Read(ref count) == 4);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => election);

        async Task WorkAsync(GossipLock leadership, CancellationToken end)
        {
            var term = Interlocked.Increment(ref count);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, stop.Token);
            var lost = Task.Delay(Timeout.Infinite, both.Token);
            await (term == 1 ? lost : lost.ContinueWith(static _ => { }, Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default));
            if (term == 3)
            {
                await leadership.ConfirmAsync(CancellationToken.None);
            }
        }
    }

    [Fact]
    public async Task Leadership_is_handed_over_to_the_chosen_node_after_the_work_ended()
    {
        var eve = new MemoryUser(_cluster);
        var works = new[] { new Work(), new Work(), new Work() };
        using var stop = new CancellationTokenSource();
        foreach (var (user, work) in new[] { _ann, _bob, eve }.Zip(works))
        {
            _ = user.Locks.LeadAsync("job", work.RunAsync, cancellationToken: stop.Token);
        }

        await works[0].BeganAsync(1);
        works[0].MayEnd.Reset();
        Assert.False(_bob.Locks.HandOver("job"));
        Assert.True(_ann.Locks.HandOver("job", _cluster.State.Locks.Leases.Values.Last().Owner.Id));
        Assert.False(_ann.Locks.HandOver("job"));
        Assert.Equal(0, works[2].Count);

        works[0].MayEnd.Set();
        await works[2].BeganAsync(1);
        Assert.Equal(0, works[1].Count);
        await stop.CancelAsync();
    }

    [Fact]
    public async Task Only_nodes_with_the_tags_lead()
    {
        var (ann, bob) = (new Work(), new Work());
        var workers = new LeadOptions { Candidates = TagExpression.Parse("worker & !draining") };
        using var stop = new CancellationTokenSource();
        _ann.Tag("web");
        _bob.Tag("worker");
        _ = _ann.Locks.LeadAsync("job", ann.RunAsync, workers, stop.Token);
        _ = _bob.Locks.LeadAsync("job", bob.RunAsync, workers, stop.Token);
        await bob.BeganAsync(1);
        Assert.Equal(0, ann.Count);

        _ann.Tag("worker");
        _bob.Tag("worker", "draining");
        await ann.BeganAsync(1);
        await stop.CancelAsync();
        Assert.Equal(1, bob.Count);
    }

    [Fact]
    public async Task Leader_whose_work_ended_does_not_stand_again()
    {
        await _ann.Locks.LeadAsync("job", static (_, _) => Task.CompletedTask, cancellationToken: Token);
        await Assert.ThrowsAsync<FormatException>(() => _ann.Locks.LeadAsync("job", static (_, _) => throw new FormatException(), cancellationToken: Token));
        Assert.Null(await _ann.Locks.FindAsync("job", Token));
    }

    [Fact]
    public async Task Watch_returns_the_present_holder_and_each_later_one()
    {
        await using var holders = _bob.Locks.WatchAsync("x", Token).GetAsyncEnumerator(Token);
        Assert.True(await holders.MoveNextAsync());
        Assert.Null(holders.Current);

        var held = await _ann.Locks.AcquireAsync("x", cancellationToken: Token);
        await _ann.Store.SetAsync("other", "change", cancellationToken: Token);
        Assert.True(await holders.MoveNextAsync());
        Assert.Equal(held.Token, holders.Current?.Token);

        await held.ReleaseAsync();
        Assert.True(await holders.MoveNextAsync());
        Assert.Null(holders.Current);
    }

    [Fact]
    public async Task Released_and_lost_locks_are_counted_and_reported()
    {
        await (await _ann.Locks.AcquireAsync("x", cancellationToken: Token)).DisposeAsync();
        var held = await _ann.Locks.AcquireAsync("y", cancellationToken: Token);
        Assert.Equal((2, 1, 0), (_ann.Locks.Usage.Acquired.Value, _ann.Locks.Usage.Held.Value, _ann.Locks.Usage.Lost.Value));

        _ann.Node.End();
        await Awaiting.UntilAsync(() => _ann.Events.Count == 4);
        await held.DisposeAsync();
        Assert.Equal((0, 1), (_ann.Locks.Usage.Held.Value, _ann.Locks.Usage.Lost.Value));
        Assert.Equal([("x", false), ("y", true)], _ann.Events.OfType<LockEnded>().Select(static end => (end.Name, end.IsLost)));
        Assert.Equal(["x", "y"], _ann.Events.OfType<LockAcquired>().Select(static got => got.Name));
    }

    [Fact]
    public async Task Lost_lock_that_its_user_then_releases_is_reported_as_lost()
    {
        var held = await _ann.Locks.AcquireAsync("x", cancellationToken: Token);
        using var release = held.Lost.Register(() => held.ReleaseAsync()); // runs before earlier registrations
        _ann.Node.End();
        await Awaiting.UntilAsync(() => _ann.Events.Count == 2);
        Assert.True(_ann.Events.OfType<LockEnded>().Single().IsLost);
    }

    /// <summary>Counts how often it began, and runs until it has to end.</summary>
    [SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
    private sealed class Work
    {
        private readonly SemaphoreSlim _began = new(0);
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public ManualResetEventSlim MayEnd { get; } = new(initialState: true);

        public async Task BeganAsync(int count)
        {
            await _began.WaitAsync(Token).InTime();
            Assert.Equal(count, Count);
        }

        public async Task RunAsync(GossipLock leadership, CancellationToken end)
        {
            Interlocked.Increment(ref _count);
            _began.Release();
            await Task.Delay(Timeout.Infinite, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Run(() => MayEnd.Wait(Token), Token);
        }
    }
}
