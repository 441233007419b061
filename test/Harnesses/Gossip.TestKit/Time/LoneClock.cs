namespace Gossip.Tests;

/// <summary>The world's <see cref="VirtualTime"/>, which goes on by itself to the next timer whenever the <see cref="LonePool"/> has no work left.</summary>
internal sealed class LoneClock : TimeProvider, IThreadPoolWorkItem
{
    private readonly VirtualTime _time = new();
    private readonly List<Wait> _waits = [];
    private State _state;

    /// <summary>The world begins at the epoch of generations, where each would be 0.</summary>
    private TimeSpan _dateLead = TimeSpan.FromDays(365);

    private enum State
    {
        Resting,
        Running,
        Stopped,
    }

    public override long TimestampFrequency => _time.TimestampFrequency;

    public override long GetTimestamp() => _time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _time.GetUtcNow() + _dateLead;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, _time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Completes when no work is left at this moment.</summary>
    public Task WhenQuietAsync() => UntilAsync(static () => true, Timeout.InfiniteTimeSpan, CancellationToken.None);

    /// <summary>Asks a condition whenever the work of a moment is done. Returns whether it became true within a time, which may be infinite.</summary>
    public async Task<bool> UntilAsync(Func<bool> condition, TimeSpan within, CancellationToken cancellationToken)
    {
        var isOver = false;
        using var limit = CreateTimer(_ => isOver = true, null, within, Timeout.InfiniteTimeSpan);
        var wait = new Wait(() => isOver || cancellationToken.IsCancellationRequested || condition());
        _waits.Add(wait);
        await wait.Task;
        cancellationToken.ThrowIfCancellationRequested();
        return !isOver || condition();
    }

    /// <summary>Moves the date by the least step of a generation, so that a node which restarts in no time gets a new one.</summary>
    public void NudgeDate() => _dateLead += TimeSpan.FromMicroseconds(1);

    public void Stop() => _state = State.Stopped;

    void IThreadPoolWorkItem.Execute()
    {
        if (_state == State.Stopped)
        {
            return;
        }

        if (!LonePool.IsQuiet || TakeStep())
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else
        {
            _state = State.Resting;
        }
    }

    private void Wake()
    {
        if (_state == State.Resting)
        {
            _state = State.Running;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    private bool TakeStep() => _time.TryNext(_time.Now) || _waits.RemoveAll(static wait => wait.TryEnd()) > 0 || _time.TryNext();

    private sealed class Wait(Func<bool> condition) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public bool TryEnd()
        {
            try
            {
                return condition() && TrySetResult();
            }
            catch (Exception e)
            {
                return TrySetException(e);
            }
        }
    }

    private sealed class Timer(LoneClock clock, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            clock.Wake();
            return timer.Change(dueTime, period);
        }

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
