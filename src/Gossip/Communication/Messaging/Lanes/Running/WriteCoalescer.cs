using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Holds back writes until a burst of resumed callers has run, so that their next messages share a frame. It serves callers with a scheduler of their own,
/// such as grains, which the end of a call only queues on the thread pool. Thread-safe.
/// </summary>
/// <remarks>
/// A write cannot just queue behind those callers: a pool thread runs its own queue from one end, and idle threads steal from the other. So a marker goes
/// into that queue beside each caller, and the last marker to run releases the writes. No thread waits. A timer releases them if a marker
/// is stuck behind a caller that blocks.
/// </remarks>
internal sealed class WriteCoalescer(TimeProvider time, Action<IThreadPoolWorkItem> queueBesideCaller, Action<IThreadPoolWorkItem> defer)
    : IThreadPoolWorkItem
{
    /// <summary>The time after which the next marker releases the writes, although slow callers are left or new ones keep coming.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(2);

    /// <summary>The time after a burst in which the next one is likely: about a round trip between busy silos.</summary>
    public static readonly TimeSpan BurstGap = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private List<IThreadPoolWorkItem>? _held;
    private ITimer? _alarm;
    private bool _isAlarmSet;
    private Instant _releaseAt;
    private AtomicInstant _busyUntil = new(Instant.LongAgo);
    private int _markers;

    /// <summary>Null unless the caller resumes on a scheduler of its own.</summary>
    public WriteCoalescer? OfCaller => TaskScheduler.Current == TaskScheduler.Default ? null : this;

    /// <summary>Whether such callers send in bursts. A write that goes through the pool then usually carries both answers and new calls in one frame.</summary>
    public bool AreBusy => AreQueued || (WereEverQueued && time.GetInstant() < _busyUntil.Value);

    /// <summary>Saves a node without such callers from reading the clock.</summary>
    private bool WereEverQueued => _busyUntil.Value != Instant.LongAgo;

    /// <summary>Whether resumed callers have yet to run.</summary>
    private bool AreQueued => Volatile.Read(ref _markers) > 0;

    /// <summary>Called just before such a caller is resumed, on the same thread.</summary>
    /// <param name="hasCompany">Whether further callers are about to be resumed. The next message of a single caller is never held.</param>
    public void OnResuming(bool hasCompany)
    {
        if (hasCompany || AreQueued)
        {
            Interlocked.Increment(ref _markers);
            queueBesideCaller(this);
        }
    }

    /// <summary>Holds a write, and later defers it. Returns false if no caller is left to wait for.</summary>
    public bool TryHold(IThreadPoolWorkItem write)
    {
        if (!AreQueued)
        {
            return false;
        }

        lock (_gate)
        {
            if (!AreQueued)
            {
                return false;
            }

            if (_held is null)
            {
                _held = [];
                var now = time.GetInstant();
                _releaseAt = now + MaxDelay;
                SetAlarm(now);
            }

            _held.Add(write);
            return true;
        }
    }

    void IThreadPoolWorkItem.Execute() => PassMarker()?.ForEach(defer);

    private List<IThreadPoolWorkItem>? PassMarker()
    {
        lock (_gate)
        {
            var isLast = Interlocked.Decrement(ref _markers) == 0;
            var now = time.GetInstant();
            _busyUntil.Value = now + BurstGap;
            return isLast || now >= _releaseAt ? TakeHeld() : null;
        }
    }

    private List<IThreadPoolWorkItem>? TakeOverdue()
    {
        lock (_gate)
        {
            _isAlarmSet = false;
            var now = time.GetInstant();
            if (_held is null || now >= _releaseAt)
            {
                return TakeHeld();
            }

            SetAlarm(now); // it was set for an earlier burst
            return null;
        }
    }

    // The members below are called with the lock held.

    private List<IThreadPoolWorkItem>? TakeHeld()
    {
        var due = _held;
        _held = null;
        return due;
    }

    private void SetAlarm(Instant now)
    {
        if (!_isAlarmSet)
        {
            _isAlarmSet = true;
            _alarm ??= CreateAlarm();
            _alarm.Change(BlockedThreadTimer.DelayAt(now), Timeout.InfiniteTimeSpan);
        }
    }

    private ITimer CreateAlarm()
    {
        using var flow = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
        return time.CreateTimer(_ => TakeOverdue()?.ForEach(defer), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
