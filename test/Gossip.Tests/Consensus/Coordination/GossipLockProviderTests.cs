using Gossip.Tests.Transport;
using Medallion.Threading;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Tests the locks behind the interfaces of DistributedLock.Core.</summary>
[Real]
public sealed class GossipLockProviderTests
{
    private readonly MemoryCoordination _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Provider_of_DistributedLock_has_locks_semaphores_and_reader_writer_locks()
    {
        var user = new MemoryUser(_cluster);
        var (ann, bob) = (new GossipLockProvider(user.Locks), new GossipLockProvider(new MemoryUser(_cluster).Locks));
        var held = await ann.AcquireLockAsync("x", cancellationToken: Token);
        Assert.Null(bob.TryAcquireLock("x", cancellationToken: Token));
        await Assert.ThrowsAsync<TimeoutException>(async () => await bob.AcquireLockAsync("x", TimeSpan.FromMilliseconds(1), Token));
        user.Node.End();
        await Awaiting.UntilAsync(() => held.HandleLostToken.IsCancellationRequested);
        (await bob.AcquireLockAsync("x", cancellationToken: Token)).Dispose();

        using (ann.AcquireReadLock("book", cancellationToken: Token))
        using (bob.AcquireReadLock("book", cancellationToken: Token))
        {
            Assert.Null(await bob.TryAcquireWriteLockAsync("book", cancellationToken: Token));
        }

        await using var first = await ann.AcquireSemaphoreAsync("pool", 2, cancellationToken: Token);
        await using var second = await bob.AcquireSemaphoreAsync("pool", 2, cancellationToken: Token);
        Assert.Null(await bob.TryAcquireSemaphoreAsync("pool", 2, cancellationToken: Token));
    }

    [Fact]
    public async Task Release_does_not_cancel_the_token_of_a_handle()
    {
        var provider = new GossipLockProvider(new MemoryUser(_cluster).Locks);
        var handle = await provider.AcquireLockAsync("x", cancellationToken: Token);
        var lost = handle.HandleLostToken;
        await handle.DisposeAsync();
        handle.Dispose();

        await using var next = await provider.AcquireLockAsync("x", cancellationToken: Token);
        Assert.False(lost.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task Abandoned_handle_is_released_and_its_token_cancelled()
    {
        var provider = new GossipLockProvider(new MemoryUser(_cluster).Locks);
        var lost = await Task.Run(() => provider.AcquireLock("x", cancellationToken: Token).HandleLostToken, Token);

        await Awaiting.UntilAsync(() =>
        {
            GC.Collect();
            return _cluster.State.FindLock("x") is null;
        });
        Assert.True(lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Any_text_names_a_lock_of_its_own()
    {
        var user = new MemoryUser(_cluster);
        var provider = new GossipLockProvider(user.Locks);
        string[] names = ["", "a", "A", new('a', 512), new('a', 1000), new string('a', 999) + "A", new('€', 200), "\uD800", "\uD801", "\uFFFD", "\0"];
        List<IDistributedSynchronizationHandle?> handles = [.. names.Select(name => provider.TryAcquireLock(name, cancellationToken: Token))];

        Assert.All(handles, Assert.NotNull);
        Assert.All(names, name => Assert.Null(provider.TryAcquireLock(name, cancellationToken: Token)));
        Assert.NotNull(await user.Locks.FindAsync(new string('a', 512), Token)); // a valid name stays as it is
        Assert.Throws<ArgumentNullException>(() => provider.CreateLock(null!));
        handles.ForEach(static handle => handle!.Dispose());
    }

    [Fact]
    public void Negative_timeout_is_refused_before_the_call_goes_asynchronous()
    {
        var x = new GossipLockProvider(new MemoryUser(_cluster).Locks).CreateLock("x");
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = x.AcquireAsync(TimeSpan.FromSeconds(-2), Token).AsTask(); });
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = x.TryAcquireAsync(TimeSpan.FromSeconds(-2), Token).AsTask(); });
    }
}
