namespace Gossip.Primitives;

/// <summary>The system clock, with timers that the <see cref="EventLoop"/> waits for and the <see cref="DedicatedThreadPool"/> run.</summary>
internal sealed class EventLoopTime : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class Timer(TimerCallback callback, object? state) : ITimer, IThreadPoolWorkItem
    {
        private readonly Lock _gate = new();
        private TimeSpan _period;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _period = period;
                EventLoop.SetAlarm(this, _isDisposed ? Timeout.InfiniteTimeSpan : dueTime);
                return !_isDisposed;
            }
        }

        public void Execute()
        {
            lock (_gate)
            {
                if (_isDisposed)
                {
                    return;
                }

                if (_period > TimeSpan.Zero)
                {
                    EventLoop.SetAlarm(this, _period);
                }
            }

            callback(state);
        }

        public void Dispose()
        {
            lock (_gate)
            {
                _isDisposed = true;
                EventLoop.SetAlarm(this, Timeout.InfiniteTimeSpan);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
