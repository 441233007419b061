namespace Gossip.Coordination;

/// <summary>
/// One node's access to the cluster's locks and key-value store. <see cref="GossipLocks"/> and <see cref="GossipStore"/> are built on it. Thread-safe.
/// </summary>
/// <remarks>
/// A call throws <see cref="CoordinationUnavailableException"/> when no majority of the voters answers in time, and <see cref="GossipStateException"/> when the
/// node is not running.
/// </remarks>
internal interface ICoordination : ICoordinationReader
{
    /// <summary>Requests a lock, and waits in the lock's queue until this node holds it.</summary>
    /// <param name="name">The name of the lock: 1 to <see cref="CoordinationLimits.MaxNameBytes"/> bytes of UTF-8.</param>
    /// <param name="terms">The sharing rules of the lock.</param>
    /// <param name="timeout">
    /// How long to wait in the queue. With zero, the request is never queued. With <see cref="Timeout.InfiniteTimeSpan"/>, the call waits indefinitely, even
    /// while no majority is available.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. If the lock is granted nevertheless, it is released.</param>
    /// <returns>The lock, or null if it did not become available in time.</returns>
    /// <exception cref="LockTermsException">Other requests for this lock allow a different number of holders.</exception>
    ValueTask<IHeldLock?> AcquireAsync(string name, LockSharing terms, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Makes the store large ahead of several writes that need that, so that none of them happens if it cannot be done.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task EnlargeAsync(CancellationToken cancellationToken);

    /// <summary>Raises the version above that of a backup; see <see cref="RaiseVersion"/>. Returns false if the voters refuse that.</summary>
    ValueTask<bool> TryRaiseVersionAsync(long above, CancellationToken cancellationToken);

    /// <summary>Writes to the store. The write is applied at most once, even if it is sent several times. A small store grows if it must.</summary>
    /// <exception cref="CoordinationLimitException">The write needs a large store, and not all nodes support that.</exception>
    /// <returns>
    /// The result. Its outcome is <see cref="CoordinationOutcome.Done"/>, <see cref="CoordinationOutcome.Refused"/>, or another value that says why the write
    /// failed.
    /// </returns>
    ValueTask<CoordinationResult> WriteAsync(WriteStore write, CancellationToken cancellationToken);

    /// <summary>Appends to queues, at most once. The store grows first.</summary>
    ValueTask<CoordinationResult> AppendAsync(AppendToQueues append, CancellationToken cancellationToken);

    /// <summary>
    /// Answers a question with all its pages, at once and then whenever the answer may have changed. <paramref name="ask"/> is called before each read, and
    /// must keep the kind and the key. It waits while no majority of the voters answers.
    /// </summary>
    IAsyncEnumerable<StoreQueryResult> WatchAsync(Func<StoreQuery> ask, CancellationToken cancellationToken);
}

/// <summary>Reads parts of the locks and the store. Thread-safe.</summary>
internal interface ICoordinationReader
{
    /// <summary>
    /// Gets the first page of an answer, which includes every change that completed before the call. With a <see cref="StoreQueryResult.Next"/>, gets that
    /// page.
    /// </summary>
    ValueTask<StoreQueryResult> ReadAsync(StoreQuery question, CancellationToken cancellationToken);
}

/// <summary>A lock that this node holds, or held. Thread-safe.</summary>
internal interface IHeldLock
{
    string Name { get; }

    /// <summary>The fencing token. It is higher than that of every earlier holder, even after a restart of all nodes, unless a clock was set back.</summary>
    long Token { get; }

    /// <summary>
    /// The token for users. Cancelled when the lock is released or lost, before another node can acquire it, unless this process is paused.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>Cancelled with <see cref="Lost"/>, but never delayed by a user's callback. Its callbacks run on the pump, and must not block.</summary>
    CancellationToken Ended { get; }

    /// <summary>Whether the node holds the lock now. Each call reads the clocks, because the timer that cancels <see cref="Lost"/> can fire late.</summary>
    bool IsHeld { get; }

    /// <summary>Renews the node's lease immediately. When the call returns, a majority has confirmed that the lock was held during the call.</summary>
    /// <exception cref="LockLostException">The lock is lost.</exception>
    ValueTask ConfirmAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Releases the lock. A second call does nothing. The call does not wait for a majority: the release is retried in the background until it is committed.
    /// </summary>
    /// <param name="next">The node that gets the lock next, if it is waiting for the lock. Default: the first node in the queue.</param>
    ValueTask ReleaseAsync(NodeId next = default);
}
