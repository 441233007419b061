namespace Gossip;

/// <summary>Locks that all nodes of the cluster share, and leader election. Requires <see cref="GossipOptions.Table"/>. Thread-safe.</summary>
/// <remarks>
/// A few nodes, the voters, keep the locks. If a node crashes, its locks normally become free after its <see cref="TableOptions.LeaseTime"/>. Waiting nodes
/// get a lock in the order in which they requested it. Locks also work on clients (<see cref="GossipOptions.Client"/>).
/// </remarks>
/// <example>
/// <code>
/// await using (await node.Locks.AcquireAsync("import"))
/// {
///     // No other node holds the lock now.
/// }
/// </code>
/// </example>
public interface IGossipLocks
{
    /// <summary>Waits until this node holds a lock.</summary>
    /// <param name="name">The name of the lock: 1 to <see cref="GossipLocks.MaxNameSize"/> bytes of UTF-8. Case-sensitive.</param>
    /// <param name="options">The sharing rules, which make the lock a semaphore or a reader-writer lock. Default: one holder at a time.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait. Without cancellation the call waits indefinitely, even while no majority of the voters is available.
    /// </param>
    /// <returns>The lock. Dispose it to release it.</returns>
    /// <exception cref="CoordinationLimitException">
    /// The name is too long, the number of permits is out of range, or the space that the locks share with the store is full.
    /// </exception>
    /// <exception cref="LockTermsException">Other requests for the lock specify a different number of <see cref="LockOptions.Permits"/>.</exception>
    /// <exception cref="GossipStateException">The node was not started, or is stopping.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentException">The name is empty or not valid text.</exception>
    Task<GossipLock> AcquireAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Acquires a lock if it is free, or becomes free before the timeout.</summary>
    /// <param name="name">The name of the lock: 1 to <see cref="GossipLocks.MaxNameSize"/> bytes of UTF-8. Case-sensitive.</param>
    /// <param name="timeout">How long to wait while another caller, on any node, holds the lock. Default: zero (do not wait).</param>
    /// <param name="options">The sharing rules, which make the lock a semaphore or a reader-writer lock. Default: one holder at a time.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock, or null if it did not become available in time. Dispose the lock to release it.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative, and is not <see cref="Timeout.InfiniteTimeSpan"/>.</exception>
    Task<GossipLock?> TryAcquireAsync(string name, TimeSpan timeout = default, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Runs work on one node at a time. Call it on all nodes: one leads and runs the work, and the others wait to take over.</summary>
    /// <remarks>
    /// If the node loses leadership, the work's cancellation token is cancelled, and the node waits to be elected again. If the node has not started yet, the
    /// method waits until it has. When the node stops or leaves, it cancels the work, and stays the leader until the work has ended.
    /// </remarks>
    /// <param name="name">The name of the election. An election is implemented as a lock, so elections and locks share one namespace.</param>
    /// <param name="work">
    /// The work. It receives two arguments: the lock, which has the fencing token, and a cancellation token. The work must end soon after cancellation, because
    /// another node may then take over.
    /// </param>
    /// <param name="options">Which nodes may lead. Default: all nodes that call this method.</param>
    /// <param name="cancellationToken">Ends the work and the leadership.</param>
    /// <returns>
    /// A task that completes when the work finishes on its own. If another node is waiting, that node then becomes the leader and runs its work.
    /// </returns>
    /// <exception cref="CoordinationLimitException">The name is too long, or the space that the locks share with the store is full.</exception>
    /// <exception cref="GossipStateException">The node stopped or left.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentException">The name is empty or not valid text.</exception>
    Task LeadAsync(string name, Func<GossipLock, CancellationToken, Task> work, LeadOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Ends the leadership of this node in an election, so that another node leads. This node then waits to lead again.</summary>
    /// <param name="name">The name of the election.</param>
    /// <param name="next">The node that leads next, if it is waiting in this election. Default: the node that has waited longest.</param>
    /// <returns>
    /// Whether this node was the leader. If so, the cancellation token of the work in <see cref="LeadAsync"/> is cancelled. The next leader starts once that
    /// work has ended.
    /// </returns>
    bool HandOver(string name, NodeId next = default);

    /// <summary>
    /// Asks the leader of an election to call <see cref="HandOver"/>, whichever member or client it is. Unless it is this node, the leader must set
    /// <see cref="GossipOptions.AllowUpdates"/>.
    /// </summary>
    /// <param name="name">The name of the election.</param>
    /// <param name="next">The node that leads next, if it is waiting in this election. Default: the node that has waited longest.</param>
    /// <param name="cancellationToken">Cancels the wait. The leader may still hand over.</param>
    /// <returns>
    /// The leader whose work was cancelled, or null if no node leads. The next leader starts once that work has ended; <see cref="WatchAsync"/> shows it. The
    /// former leader stays a candidate, and leads again if no other node is waiting.
    /// </returns>
    /// <exception cref="RequestException">
    /// The leader does not allow it, or cannot be reached. Also thrown if the name is held as a lock.
    /// </exception>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    Task<LockHolder?> RequestHandOverAsync(string name, NodeId next = default, CancellationToken cancellationToken = default);

    /// <summary>Finds the holder of a lock, or the leader of an election. The result includes every change that completed before the call.</summary>
    /// <param name="name">The name of the lock or the election.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The holder, or null if the lock is free. If there are several holders, the result is the one that has held the lock longest.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    Task<LockHolder?> FindAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Lists the holders of locks. The result includes every change that completed before the call.</summary>
    /// <param name="prefix">The prefix of the lock names. Default: empty, for all locks.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The holders, ordered by lock name.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    Task<IReadOnlyList<LockHolder>> ListAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the current holder of a lock, or the current leader, and then every change. If the node has not started yet, the enumeration waits until it has.
    /// </summary>
    /// <param name="name">The name of the lock or the election.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>Each successive holder, or null when the lock is free. A slow reader skips to the latest holder.</returns>
    /// <exception cref="GossipStateException">The node stopped before the enumeration began.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    IAsyncEnumerable<LockHolder?> WatchAsync(string name, CancellationToken cancellationToken = default);
}

/// <summary>Shorter forms of the methods of <see cref="IGossipLocks"/>. They call the interface, so they also work on a mock.</summary>
public static class GossipLocksExtensions
{
    /// <inheritdoc cref="IGossipLocks.AcquireAsync"/>
    public static Task<GossipLock> AcquireAsync(this IGossipLocks locks, string name, CancellationToken cancellationToken) =>
        locks.AcquireAsync(name, options: null, cancellationToken);

    /// <summary>Waits until this node holds a lock, for at most <paramref name="timeout"/>. Dispose the lock to release it.</summary>
    /// <inheritdoc cref="IGossipLocks.TryAcquireAsync" path="/exception"/>
    /// <exception cref="TimeoutException">Others held the lock the whole time. <see cref="IGossipLocks.TryAcquireAsync"/> returns null instead.</exception>
    public static async Task<GossipLock> AcquireAsync(this IGossipLocks locks, string name, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        await locks.TryAcquireAsync(name, timeout, options: null, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"The lock '{name}' did not become free within {timeout}. FindAsync names its holder.");

    /// <inheritdoc cref="IGossipLocks.TryAcquireAsync"/>
    public static Task<GossipLock?> TryAcquireAsync(this IGossipLocks locks, string name, TimeSpan timeout, CancellationToken cancellationToken) =>
        locks.TryAcquireAsync(name, timeout, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipLocks.LeadAsync"/>
    public static Task LeadAsync(this IGossipLocks locks, string name, Func<GossipLock, CancellationToken, Task> work, CancellationToken cancellationToken) =>
        locks.LeadAsync(name, work, options: null, cancellationToken);
}
