namespace Gossip.World;

/// <summary>The clock of one process. During a pause, its timers and its input wait, while the time goes on.</summary>
internal sealed class ProcessTime(VirtualTime time, Func<TimeSpan> skew) : TimeProvider
{
    private TaskCompletionSource? _pause;

    public bool IsPaused => _pause is not null;

    /// <summary>Completes when the process runs.</summary>
    public Task Running => _pause?.Task ?? Task.CompletedTask;

    public override long TimestampFrequency => time.TimestampFrequency;

    public override long GetTimestamp() => time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + skew();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var isWaiting = false;
        var fire = () =>
        {
            isWaiting = false;
            callback(state);
        };
        return time.CreateTimer(_ => OnDue(), null, dueTime, period);

        // A periodic timer fires once for all periods that it has missed.
        void OnDue()
        {
            if (!isWaiting)
            {
                isWaiting = true;
                Run(fire);
            }
        }
    }

    /// <summary>Runs an action now, or after the pause.</summary>
    public void Run(Action action)
    {
        if (_pause is null)
        {
            action();
        }
        else
        {
            _pause.Task.GetAwaiter().UnsafeOnCompleted(action);
        }
    }

    public void Pause() => _pause ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Resume() => Interlocked.Exchange(ref _pause, null)?.SetResult();
}
