namespace Gossip.Testing;

/// <summary>A clock that stands still until it is moved. Thread-safe.</summary>
internal sealed class VirtualClock : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly PriorityQueue<(Timer Timer, int Version), (long At, long Order)> _due = new();
    private readonly DateTimeOffset _start = System.GetUtcNow();
    private long _now;
    private long _order;
    private int _pendingCallbacks;

    /// <summary>The number of timer callbacks that are queued or running.</summary>
    public int PendingCallbacks => Volatile.Read(ref _pendingCallbacks);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => _start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>
    /// Advances the clock to the next time at which a timer is due, but no further than <paramref name="latest"/>. Starts the callbacks of all timers
    /// that are due then.
    /// </summary>
    public void MoveTo(long latest)
    {
        lock (_gate)
        {
            while (_due.TryPeek(out var next, out var when) && when.At <= latest)
            {
                _due.Dequeue();
                if (next.Version == next.Timer.Version)
                {
                    _now = Math.Max(_now, latest = when.At);
                    next.Timer.Fire();
                }
            }

            _now = Math.Max(_now, latest);
        }
    }

    private sealed class Timer(VirtualClock clock, TimerCallback callback, object? state) : ITimer, IThreadPoolWorkItem
    {
        private TimeSpan _period;

        /// <summary>A counter that increases with each change of the timer, so that outdated queue entries can be recognised and skipped.</summary>
        public int Version { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._gate)
            {
                Version++;
                _period = period;
                if (dueTime != Timeout.InfiniteTimeSpan)
                {
                    clock._due.Enqueue((this, Version), (clock._now + dueTime.Ticks, clock._order++));
                }
            }

            return true;
        }

        /// <summary>Queues the callback to the thread pool, as system timers do.</summary>
        public void Fire()
        {
            Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            Interlocked.Increment(ref clock._pendingCallbacks);
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        public void Execute()
        {
            try
            {
                callback(state);
            }
            finally
            {
                Interlocked.Decrement(ref clock._pendingCallbacks);
            }
        }

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
