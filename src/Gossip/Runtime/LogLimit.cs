namespace Gossip.Runtime;

/// <summary>Limits a log message to once per interval. Used for messages that other nodes can trigger at any rate. Thread-safe.</summary>
internal sealed class LogLimit(TimeProvider time, TimeSpan interval)
{
    private readonly Lock _gate = new();
    private long? _last;

    /// <summary>Whether the message may be logged. Returns true at most once per interval.</summary>
    public bool TryAcquire()
    {
        lock (_gate)
        {
            if (_last is { } last && time.GetElapsedTime(last) < interval)
            {
                return false;
            }

            _last = time.GetTimestamp();
            return true;
        }
    }
}
