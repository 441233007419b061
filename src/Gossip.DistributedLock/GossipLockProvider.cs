using Gossip.DistributedLock;
using Medallion.Threading;

namespace Gossip;

/// <summary>The locks of a cluster for code that uses the interfaces of DistributedLock.Core. Thread-safe.</summary>
/// <remarks>
/// A lock, semaphore or reader-writer lock is the lock with the same name in <see cref="GossipLocks"/>. The
/// <see cref="IDistributedSynchronizationHandle.HandleLostToken"/> is cancelled before another node can hold the lock.
/// </remarks>
/// <example>
/// <code>
/// await using (await provider.AcquireLockAsync("import"))
/// {
///     // No other node is here.
/// }
/// </code>
/// </example>
public sealed class GossipLockProvider : IDistributedLockProvider, IDistributedSemaphoreProvider, IDistributedReaderWriterLockProvider
{
    private readonly GossipLocks _locks;

    /// <summary>Creates a provider.</summary>
    /// <param name="locks">The locks of a node: <see cref="GossipNode.Locks"/>.</param>
    public GossipLockProvider(GossipLocks locks)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = locks;
    }

    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) => new ClusterLock(new LockCalls(_locks, name, new LockOptions()));

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) => new ClusterSemaphore(new LockCalls(_locks, name, new LockOptions { Permits = maxCount }));

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new ClusterReaderWriterLock(new LockCalls(_locks, name, new LockOptions { Shared = true }), new LockCalls(_locks, name, new LockOptions()));
}
