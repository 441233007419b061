namespace Gossip.Messaging;

/// <summary>
/// Calls a function periodically while there are streams. It keeps their connections open, because a stream can be silent for longer than a connection's
/// idle timeout. A node without streams has no timer.
/// </summary>
internal sealed class StreamKeepAlive(TimeProvider time, Func<bool> beat)
{
    /// <summary>The period. It is a third of the shortest idle timeout of a connection, so one lost packet has no effect.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private ITimer? _timer;
    private bool _isStopped;

    /// <summary>Starts the timer if it is not running.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (!_isStopped)
            {
                _timer ??= time.CreateTimer(static pulse => ((StreamKeepAlive)pulse!).SendKeepAlives(), this, Period, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            StopTimer();
        }
    }

    private void SendKeepAlives()
    {
        lock (_gate)
        {
            if (beat())
            {
                _timer?.Change(Period, Timeout.InfiniteTimeSpan);
            }
            else
            {
                StopTimer();
            }
        }
    }

    private void StopTimer()
    {
        _timer?.Dispose();
        _timer = null;
    }
}
