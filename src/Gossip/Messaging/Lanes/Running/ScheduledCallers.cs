using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Holds back writes until a burst of resumed callers has run, so that their next messages share a frame. It serves callers with a scheduler of their own,
/// such as grains, which the end of a call only queues on the thread pool. Thread-safe.
/// </summary>
/// <remarks>
/// A write cannot just queue behind those callers: a pool thread runs its own queue from one end, and idle threads steal from the other. So a marker goes
/// into that queue beside each caller, and the last marker to run releases the writes. No thread waits, and no timer is needed.
/// </remarks>
internal sealed class ScheduledCallers(TimeProvider time, Action<IThreadPoolWorkItem> queueBesideCaller) : IThreadPoolWorkItem
{
    /// <summary>The time after which the next marker releases the writes, although slow callers are left or new ones keep coming.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMicroseconds(500);

    private readonly Lock _gate = new();
    private List<IHeldWrite>? _held;
    private long _releaseAt;
    private int _markers;

    /// <summary>Whether the calling code would resume on a scheduler of its own.</summary>
    public static bool IsCallerScheduled => TaskScheduler.Current != TaskScheduler.Default;

    /// <summary>Whether resumed callers have yet to run.</summary>
    public bool AreQueued => Volatile.Read(ref _markers) > 0;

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

    /// <summary>Returns false if no caller is left to wait for.</summary>
    public bool TryHold(IHeldWrite write)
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
                _releaseAt = time.GetTicks() + Patience.Ticks;
            }

            _held.Add(write);
            return true;
        }
    }

    void IThreadPoolWorkItem.Execute() => PassMarker()?.ForEach(static write => write.Release());

    private List<IHeldWrite>? PassMarker()
    {
        lock (_gate)
        {
            var isLast = Interlocked.Decrement(ref _markers) == 0;
            if (!isLast && time.GetTicks() < _releaseAt)
            {
                return null;
            }

            var due = _held;
            _held = null;
            return due;
        }
    }
}

/// <summary>A write that waits for <see cref="ScheduledCallers"/>.</summary>
internal interface IHeldWrite
{
    /// <summary>Writes, without throwing.</summary>
    void Release();
}
