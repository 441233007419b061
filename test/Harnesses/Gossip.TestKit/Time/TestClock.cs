namespace Gossip.Tests.Messaging;

/// <summary>Time that moves only when a test advances it. Timers run on the thread that advances it.</summary>
internal sealed class TestClock : TimeProvider
{
    private static readonly TimeSpan Infinite = TimeSpan.FromMilliseconds(-1);

    private readonly Lock _gate = new();
    private readonly SortedSet<Timer> _timers = new(Comparer<Timer>.Create(static (a, b) => (a.Due, a.Order).CompareTo((b.Due, b.Order))));
    private readonly DateTimeOffset _start = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private long _now;
    private long _settings;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    /// <summary>Runs when the date is read, so that a test can play another thread in the middle of a call.</summary>
    public Action? OnDateRead { get; set; }

    public override DateTimeOffset GetUtcNow()
    {
        OnDateRead?.Invoke();
        return _start.AddTicks(GetTimestamp());
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public bool HasTimerIn(TimeSpan time)
    {
        lock (_gate)
        {
            return _timers.Any(timer => timer.Due == _now + time.Ticks);
        }
    }

    /// <summary>Goes to the time of the next timer, or as far as allowed.</summary>
    public void AdvanceToNext(TimeSpan? most = null)
    {
        long next;
        lock (_gate)
        {
            next = _timers.Min?.Due ?? _now;
        }

        Advance(TimeSpan.FromTicks(Math.Clamp(next - GetTimestamp(), 0, most?.Ticks ?? long.MaxValue)));
    }

    public void Advance(TimeSpan by)
    {
        Interlocked.Add(ref _now, by.Ticks);
        while (true)
        {
            Timer? due;
            lock (_gate)
            {
                due = _timers.Min;
                if (due is null || due.Due > _now)
                {
                    return;
                }

                _timers.Remove(due);
            }

            due.Run();
        }
    }

    private sealed class Timer(TestClock clock, Action run) : ITimer
    {
        public long Due { get; private set; }

        /// <summary>Timers of the same moment fire in the order in which they were set.</summary>
        public long Order { get; private set; }

        public Action Run { get; } = run;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._gate)
            {
                clock._timers.Remove(this);
                if (dueTime != Infinite)
                {
                    (Due, Order) = (clock.GetTimestamp() + dueTime.Ticks, ++clock._settings);
                    clock._timers.Add(this);
                }
            }

            return true;
        }

        public void Dispose() => Change(Infinite, default);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
