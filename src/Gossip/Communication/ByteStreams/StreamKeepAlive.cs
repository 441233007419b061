namespace Gossip.ByteStreams;

/// <summary>
/// Runs the keep-alive callback periodically while the node has streams. Without keep-alives, the connection of a silent stream would be closed after the
/// connection's idle timeout. The timer stops when the callback reports that there are no streams.
/// </summary>
internal sealed class StreamKeepAlive(TimeProvider time, Func<bool> sendKeepAlives)
{
    /// <summary>The keep-alive interval. It is a third of the shortest idle timeout, so one lost keep-alive does not close the connection.</summary>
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
                _timer ??= time.CreateTimer(static state => ((StreamKeepAlive)state!).SendKeepAlives(), this, Period, Timeout.InfiniteTimeSpan);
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
            if (sendKeepAlives())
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
