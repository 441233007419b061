namespace Gossip.Tests;

/// <summary>
/// Simulated time, for one thread. It advances only on request. Timers of the same moment fire in the order in which they were set.
/// </summary>
internal sealed class VirtualTime : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PriorityQueue<(Timer Timer, int Setting), (long At, long Order)> _due = new();
    private long _now;
    private long _planned;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public TimeSpan Now => TimeSpan.FromTicks(_now);

    public override long GetTimestamp() => _now;

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(_now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Runs an action after a time. It cannot be cancelled.</summary>
    public void After(TimeSpan wait, Action action) => CreateTimer(static action => ((Action)action!)(), action, wait, Timeout.InfiniteTimeSpan);

    /// <summary>
    /// Advances to the next timer, and fires it. If none is due until <paramref name="until"/>, advances to that time and returns false.
    /// </summary>
    public bool TryNext(TimeSpan until)
    {
        if (TryFire(until))
        {
            return true;
        }

        _now = Math.Max(_now, until.Ticks);
        return false;
    }

    /// <summary>Advances to the next timer, and fires it. Returns false if no timer is set.</summary>
    public bool TryNext() => TryFire(TimeSpan.MaxValue);

    private bool TryFire(TimeSpan until)
    {
        while (_due.TryPeek(out var next, out var when) && when.At <= until.Ticks)
        {
            _due.Dequeue();
            if (next.Timer.IsSet(next.Setting))
            {
                _now = Math.Max(_now, when.At);
                next.Timer.Fire();
                return true;
            }
        }

        return false;
    }

    private sealed class Timer(VirtualTime time, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan _period;
        private int _setting;

        /// <summary>Whether the timer was not changed since this setting.</summary>
        public bool IsSet(int setting) => setting == _setting;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _setting++;
            _period = period;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                time._due.Enqueue((this, _setting), (time._now + dueTime.Ticks, time._planned++));
            }

            return true;
        }

        public void Fire()
        {
            if (_period > TimeSpan.Zero)
            {
                Change(_period, _period);
            }

            callback(state);
        }

        public void Dispose() => _setting++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
