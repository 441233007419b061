using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Acquires locks for callers on this node, counts them for the metrics, and reports an event when a lock is acquired, released or lost.</summary>
internal sealed class LockInstrumentation
{
    public Counter Held;
    public Counter Acquired;
    public Counter Lost;

    private readonly INodeHooks _hooks;
    private readonly CoordinationSource _source;
    private Counter _waiting;
    private Counter _waitedTicks;

    public LockInstrumentation(INodeContext node, CoordinationSource source)
    {
        _hooks = node.Hooks;
        _source = source;
        var meter = node.Meter;
        meter.Gauge("gossip.locks.held", "{lock}", "Locks and leaderships that this node holds.", () => Held.Value);
        meter.Gauge("gossip.locks.waiting", "{request}", "This node's lock requests that are waiting to be granted.", () => _waiting.Value);
        meter.Counter("gossip.locks.acquired", "{lock}", "Locks and leaderships that this node acquired.", () => Acquired.Value);
        meter.Counter("gossip.locks.lost", "{lock}", "Locks that this node lost before it released them.", () => Lost.Value);
        meter.Counter<double>("gossip.locks.waited", "s",
            "Total time that this node waited for the locks it acquired.", () => [(TimeSpan.FromTicks(_waitedTicks.Value).TotalSeconds, [])]);
    }

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockSharing terms, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(TimeProvider.System);
        _waiting.Add();
        try
        {
            var coordination = await _source(cancellationToken).ConfigureAwait(false);
            return await coordination.AcquireAsync(name, terms, timeout, cancellationToken).ConfigureAwait(false) is { } held
                ? Track(held, stopwatch.Elapsed)
                : null;
        }
        finally
        {
            _waiting.Add(-1);
        }
    }

    private TrackedLock Track(IHeldLock held, TimeSpan waited)
    {
        Held.Add();
        Acquired.Add();
        _waitedTicks.Add(waited.Ticks);
        _hooks.Publish(new LockAcquired(held.Name, held.Token, waited));
        var tracked = new TrackedLock(held, OnEnd);
        held.Ended.UnsafeRegister(static tracked => ((TrackedLock)tracked!).End(isLost: true), tracked);
        return tracked;
    }

    private void OnEnd(IHeldLock held, bool isLost)
    {
        Held.Add(-1);
        Lost.Add(isLost ? 1 : 0);
        _hooks.Publish(new LockEnded(held.Name, held.Token, isLost));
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
