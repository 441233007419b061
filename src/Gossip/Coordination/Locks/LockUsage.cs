namespace Gossip.Coordination;

/// <summary>Acquires locks for callers on this node, counts them for the metrics, and reports an event when a lock is acquired, released or lost.</summary>
internal sealed class LockUsage(ICoordinationNode node)
{
    private long _waiting;
    private long _held;
    private long _acquired;
    private long _lost;
    private long _waitedTicks;

    /// <summary>The number of requests that are waiting.</summary>
    public long Waiting => Volatile.Read(ref _waiting);

    /// <summary>The number of locks that this node holds.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>The total number of locks that this node has acquired.</summary>
    public long Acquired => Volatile.Read(ref _acquired);

    /// <summary>The total number of locks that were lost before they were released.</summary>
    public long Lost => Volatile.Read(ref _lost);

    /// <summary>The total time spent waiting for the locks that were acquired.</summary>
    public TimeSpan Waited => new(Volatile.Read(ref _waitedTicks));

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockTerms terms, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = TimeProvider.System.GetTimestamp();
        Interlocked.Increment(ref _waiting);
        try
        {
            var coordination = await node.GetCoordinationAsync(cancellationToken).ConfigureAwait(false);
            return await coordination.AcquireAsync(name, terms, timeout, cancellationToken).ConfigureAwait(false) is { } held
                ? Track(held, TimeProvider.System.GetElapsedTime(start))
                : null;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private TrackedLock Track(IHeldLock held, TimeSpan waited)
    {
        Interlocked.Increment(ref _held);
        Interlocked.Increment(ref _acquired);
        Interlocked.Add(ref _waitedTicks, waited.Ticks);
        node.Report(new LockAcquired(held.Name, held.Token, waited));
        var tracked = new TrackedLock(held, OnEnd);
        held.Ended.UnsafeRegister(static tracked => ((TrackedLock)tracked!).End(isLost: true), tracked);
        return tracked;
    }

    private void OnEnd(IHeldLock held, bool isLost)
    {
        Interlocked.Decrement(ref _held);
        Interlocked.Add(ref _lost, isLost ? 1 : 0);
        node.Report(new LockEnded(held.Name, held.Token, isLost));
    }

    /// <summary>Wraps a lock to report its end exactly once, as either released or lost.</summary>
    private sealed class TrackedLock(IHeldLock held, Action<IHeldLock, bool> onEnd) : IHeldLock
    {
        private int _hasEnded;

        public string Name => held.Name;

        public long Token => held.Token;

        public CancellationToken Lost => held.Lost;

        public CancellationToken Ended => held.Ended;

        public bool IsHeld => held.IsHeld;

        public ValueTask ConfirmAsync(CancellationToken cancellationToken) => held.ConfirmAsync(cancellationToken);

        public ValueTask ReleaseAsync(NodeId next = default)
        {
            End(isLost: !held.IsHeld); // the caller may notice a loss and release the lock before the Ended callback has run
            return held.ReleaseAsync(next);
        }

        public void End(bool isLost)
        {
            if (Interlocked.Exchange(ref _hasEnded, 1) == 0)
            {
                onEnd(held, isLost);
            }
        }
    }
}
