using Medallion.Threading;

namespace Gossip.DistributedLock;

/// <summary>A lock, a semaphore, or one side of a reader-writer lock, depending on its options. The synchronous methods block the calling thread.</summary>
internal sealed class ClusterLock : IDistributedLock, IDistributedSemaphore
{
    private readonly GossipLocks _locks;
    private readonly LockOptions _options;

    public ClusterLock(GossipLocks locks, string name, LockOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        (_locks, Name, _options) = (locks, name, options);
    }

    public string Name { get; }

    public int MaxCount => _options.Permits;

    public async ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await _locks.TryAcquireAsync(Name, timeout, _options, cancellationToken).ConfigureAwait(false) is { } held ? new Handle(held) : null;

    public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"The lock '{Name}' did not become free within the timeout of {timeout}. Try again later, or pass a longer timeout.");

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Task.Run(() => TryAcquireAsync(timeout, cancellationToken).AsTask(), CancellationToken.None).GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Task.Run(() => AcquireAsync(timeout, cancellationToken).AsTask(), CancellationToken.None).GetAwaiter().GetResult();

    private sealed class Handle(GossipLock held) : IDistributedSynchronizationHandle
    {
        public CancellationToken HandleLostToken => held.Lost;

        public void Dispose() => _ = held.ReleaseAsync(); // completes at once, so there is no need to wait

        public ValueTask DisposeAsync() => held.DisposeAsync();
    }
}
