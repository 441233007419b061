namespace Gossip.Primitives;

/// <summary>
/// Wakes a state machine at its next deadline. The timer is only ever moved earlier: firing too early costs one idle tick, which is cheaper than resetting the
/// timer for each message.
/// </summary>
internal sealed class DeadlineTimer : IAsyncDisposable
{
    /// <summary>The longest due time. Timers do not support more than 49 days, but a user's timeout may be longer.</summary>
    private const long MaxDueTicks = TimeSpan.TicksPerDay;

    private readonly PumpClock _clock;
    private readonly ITimer _timer;
    private long _armedFor = long.MaxValue;

    /// <param name="scheduler">Provides the timer.</param>
    /// <param name="clock">The clock of the deadlines.</param>
    /// <param name="onFired">Must lead to another call of <see cref="Arm"/>.</param>
    public DeadlineTimer(Scheduler scheduler, PumpClock clock, Action onFired)
    {
        _clock = clock;
        _timer = scheduler.Time.CreateTimer(
            _ =>
            {
                Volatile.Write(ref _armedFor, long.MaxValue);
                onFired();
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    public void Arm(long deadline)
    {
        if (deadline < Volatile.Read(ref _armedFor))
        {
            var now = _clock.Ticks;
            deadline = Math.Min(deadline, now + MaxDueTicks);
            Volatile.Write(ref _armedFor, deadline);
            _timer.Change(TimeSpan.FromTicks(Math.Max(deadline - now, 0) + TimeSpan.TicksPerMillisecond), Timeout.InfiniteTimeSpan);
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();
}
