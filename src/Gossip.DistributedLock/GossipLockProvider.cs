using Gossip.DistributedLock;
using Medallion.Threading;

namespace Gossip;

/// <summary>Exposes the cluster's locks through the interfaces of DistributedLock.Core. Thread-safe.</summary>
/// <remarks>
/// Each lock, semaphore or reader-writer lock maps to the lock of the same name in <see cref="GossipLocks"/>. If a lock is lost, its
/// <see cref="IDistributedSynchronizationHandle.HandleLostToken"/> is cancelled before another node can acquire it.
/// </remarks>
/// <example>
/// <code>
/// await using (await provider.AcquireLockAsync("import"))
/// {
///     // Only one node at a time runs this code.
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
    public IDistributedLock CreateLock(string name) => new ClusterLock(_locks, name, new LockOptions());

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new ClusterLock(_locks, name, new LockOptions { Permits = maxCount });

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new ClusterReaderWriterLock(new ClusterLock(_locks, name, new LockOptions { Shared = true }), new ClusterLock(_locks, name, new LockOptions()));
}
