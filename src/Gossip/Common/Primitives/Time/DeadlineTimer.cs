namespace Gossip.Primitives;

/// <summary>
/// Wakes a state machine at its next deadline. The timer is only ever moved earlier: firing too early costs one idle tick, which is cheaper than resetting the
/// timer for each message.
/// </summary>
internal sealed class DeadlineTimer : IAsyncDisposable
{
    /// <summary>The longest due time. Timers do not support more than 49 days, but a user's timeout may be longer.</summary>
    private static readonly TimeSpan MaxDueTime = TimeSpan.FromDays(1);

    private readonly PumpClock _clock;
    private readonly ITimer _timer;
    private AtomicInstant _armedFor = new(Instant.Never);

    /// <param name="scheduler">Provides the timer.</param>
    /// <param name="clock">The clock of the deadlines.</param>
    /// <param name="onFired">Must lead to another call of <see cref="Arm"/>.</param>
    public DeadlineTimer(Scheduler scheduler, PumpClock clock, Action onFired)
    {
        _clock = clock;
        _timer = scheduler.Time.CreateTimer(
            _ =>
            {
                _armedFor.Value = Instant.Never;
                onFired();
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    public void Arm(Instant deadline)
    {
        if (deadline < _armedFor.Value)
        {
            var now = _clock.Time;
            deadline = Instant.Min(deadline, now + MaxDueTime);
            _armedFor.Value = deadline;
            _timer.Change(TimeSpan.Max(deadline - now, TimeSpan.Zero) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();
}
