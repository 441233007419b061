using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>
/// Wakes the pump (the membership engine's processing loop) at the engine's next deadline. Usually no timer is needed: the thread that reads datagrams (the
/// reader) ends its wait at the deadline, and runs the pump itself. A timer costs more, because it wakes two other threads. It is therefore used only if
/// the deadline moves earlier while the reader waits, or if there is no reader.
/// </summary>
internal sealed class PumpTimer : IAsyncDisposable
{
    /// <summary>
    /// The maximum padding that is added to a timer's delay. Timers can fire early by their clock's resolution: 4 ms on Linux, 16 ms on Windows. Without
    /// padding, the timer would fire several times for the remaining milliseconds.
    /// </summary>
    private static readonly TimeSpan MaxPadding = TimeSpan.FromMilliseconds(4);

    /// <summary>Limits the padding to 1 / <c>PaddingDivisor</c> of the delay.</summary>
    private const int PaddingDivisor = 16;

    private readonly PumpClock _clock;
    private readonly bool _isRealTime;
    private readonly ITimer _timer;
    private AtomicInstant _deadline = new(Instant.Never);
    private AtomicInstant _armedDeadline = new(Instant.Never);
    private AtomicInstant _readerWakeTime = new(Instant.Never);
    private bool _hasReader;
    private bool _isReaderBusy;

    public PumpTimer(TimeProvider time, PumpClock clock, Action onFired)
    {
        _clock = clock;
        _isRealTime = GuardedTimeProvider.IsSystem(time); // a socket wait always uses the system clock
        _timer = Scheduler.For(time).Time.CreateTimer(
            _ =>
            {
                _armedDeadline.Value = Instant.Never; // the timer may have fired early; the next run of the pump sets it again
                onFired();
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the deadline. Called by the thread that runs the pump.</summary>
    public void Arm(Instant deadline)
    {
        _deadline.Value = deadline;
        Interlocked.MemoryBarrier(); // the reader writes _readerWakeTime and then reads _deadline, so at least one thread sees the other's write
        if (Volatile.Read(ref _isReaderBusy) || _readerWakeTime.Value <= deadline)
        {
            return;
        }

        var now = _clock.Time;
        if (deadline == _armedDeadline.Value && deadline > now)
        {
            return;
        }

        _armedDeadline.Value = deadline;
        _timer.Change(deadline == Instant.Never ? Timeout.InfiniteTimeSpan : GetPaddedDelay(Instant.Max(deadline, now) - now), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Reports that the reader is busy. It checks the deadline before it waits again.</summary>
    public void OnReaderBusy() => Volatile.Write(ref _isReaderBusy, Volatile.Read(ref _hasReader));

    /// <summary>
    /// Reports that the reader's wait has ended without a datagram. The caller must wake the pump, which sets the next deadline. Until then there is none,
    /// or the reader would spin while another thread holds the pump.
    /// </summary>
    public void OnReaderTimeout()
    {
        OnReaderBusy();
        _deadline.Value = Instant.Never;
    }

    /// <summary>Reports that the reader is about to wait, and returns how long it may wait.</summary>
    public TimeSpan BeginReaderWait(TimeSpan maxWait)
    {
        if (!_isRealTime)
        {
            return maxWait;
        }

        Volatile.Write(ref _hasReader, true);
        Volatile.Write(ref _isReaderBusy, false);
        while (true)
        {
            var now = _clock.Time;
            var deadline = _deadline.Value;
            var wakeTime = Instant.Min(deadline, now + maxWait);
            _readerWakeTime.Value = wakeTime;
            Interlocked.MemoryBarrier();
            if (_deadline.Value == deadline)
            {
                // Waits are truncated to milliseconds.
                return wakeTime <= now ? TimeSpan.Zero : wakeTime - now + TimeSpan.FromMilliseconds(1);
            }
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private static TimeSpan GetPaddedDelay(TimeSpan delay) =>
        TimeSpan.Max(TimeSpan.FromMilliseconds(1), delay + TimeSpan.Min(MaxPadding, delay.DividedBy(PaddingDivisor)));
}
