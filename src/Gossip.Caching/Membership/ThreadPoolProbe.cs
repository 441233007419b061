namespace Gossip.Caching;

/// <summary>Measures how long work waits for the thread pool. Heartbeats have their own thread, so they do not show a starved pool.</summary>
internal sealed class ThreadPoolProbe
{
    private bool _isQueued;
    private TimeSpan _queuedAt;
    private TimeSpan _lastDelay;

    /// <summary>Gets the delay of the last probe, or the wait of the queued probe if that is already longer.</summary>
    public TimeSpan DelayAt(TimeSpan now)
    {
        var waited = now - _queuedAt;
        return _isQueued && waited > _lastDelay ? waited : _lastDelay;
    }

    /// <summary>Returns false while the previous probe is still queued.</summary>
    public bool TryStart(TimeSpan now)
    {
        if (_isQueued)
        {
            return false;
        }

        _isQueued = true;
        _queuedAt = now;
        return true;
    }

    public void Complete(TimeSpan now)
    {
        _lastDelay = _isQueued ? now - _queuedAt : TimeSpan.Zero;
        _isQueued = false;
    }
}
