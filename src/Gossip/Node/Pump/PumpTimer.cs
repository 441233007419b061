using Gossip.Primitives;

namespace Gossip.Node;

/// <summary>
/// Wakes the pump (the membership engine's processing loop) at the engine's next deadline. Usually no timer is needed: the thread that reads datagrams (the
/// reader) ends its wait at the deadline, and runs the pump itself. A timer costs more, because it wakes a thread-pool thread. It is therefore used only if
/// the deadline moves earlier while the reader waits, or if there is no reader.
/// </summary>
internal sealed class PumpTimer : IAsyncDisposable
{
    /// <summary>
    /// The maximum padding that is added to a timer's delay. Timers can fire early by their clock's resolution: 4 ms on Linux, 16 ms on Windows. Without
    /// padding, the timer would fire several times for the remaining milliseconds.
    /// </summary>
    private static readonly long Grain = TimeSpan.FromMilliseconds(4).Ticks;

    /// <summary>Limits the padding to 1 / <c>PaddingDivisor</c> of the delay.</summary>
    private const int GrainPart = 16;

    private readonly PumpClock _clock;
    private readonly bool _isRealTime;
    private readonly ITimer _timer;
    private long _deadline = long.MaxValue;
    private long _armed = long.MaxValue;
    private long _readerWakes = long.MaxValue;
    private bool _hasReader;
    private bool _readerWorks;

    public PumpTimer(TimeProvider time, PumpClock clock, Action fired)
    {
        _clock = clock;
        _isRealTime = ReferenceEquals(time, TimeProvider.System); // a socket wait always uses the system clock
        _timer = time.CreateTimer(
            _ =>
            {
                Volatile.Write(ref _armed, long.MaxValue); // the timer may have fired early; the next run of the pump sets it again
                fired();
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the deadline. Called by the thread that runs the pump.</summary>
    public void Arm(long deadline)
    {
        Volatile.Write(ref _deadline, deadline);
        Interlocked.MemoryBarrier(); // the reader writes _readerWakeTime and then reads _deadline, so at least one thread sees the other's write
        if (Volatile.Read(ref _readerWorks) || Volatile.Read(ref _readerWakes) <= deadline)
        {
            return;
        }

        var now = _clock.Ticks;
        if (deadline == Volatile.Read(ref _armed) && deadline > now)
        {
            return;
        }

        Volatile.Write(ref _armed, deadline);
        _timer.Change(deadline == long.MaxValue ? Timeout.InfiniteTimeSpan : Wait(deadline - now), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Reports that the reader is busy. It checks the deadline before it waits again.</summary>
    public void ReaderWorks() => Volatile.Write(ref _readerWorks, Volatile.Read(ref _hasReader));

    /// <summary>Reports that the reader is about to wait, and returns how long it may wait.</summary>
    public TimeSpan ReaderWaits(TimeSpan longest)
    {
        if (!_isRealTime)
        {
            return longest;
        }

        Volatile.Write(ref _hasReader, true);
        Volatile.Write(ref _readerWorks, false);
        while (true)
        {
            var now = _clock.Ticks;
            var deadline = Volatile.Read(ref _deadline);
            var wakes = Math.Min(deadline, now + longest.Ticks);
            Volatile.Write(ref _readerWakes, wakes);
            Interlocked.MemoryBarrier();
            if (Volatile.Read(ref _deadline) == deadline)
            {
                return wakes <= now ? TimeSpan.Zero : TimeSpan.FromTicks(wakes - now + TimeSpan.TicksPerMillisecond); // waits are truncated to milliseconds
            }
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private static TimeSpan Wait(long ticks) =>
        TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerMillisecond, ticks + Math.Min(Grain, ticks / GrainPart)));
}
