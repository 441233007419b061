namespace Gossip.Caching;

/// <summary>Decides when this node sends its <see cref="NodeStatus"/>: at each heartbeat, and whenever the status changes.</summary>
internal sealed class StatusSchedule
{
    private NodeStatus _lastSent = new();
    private bool _isForced = true;
    private TimeSpan _heartbeatAt;

    /// <summary>The time of the last status. It rises strictly, because receivers order statuses by it.</summary>
    public TimeSpan SentAt { get; private set; }

    public bool HasSent => SentAt != TimeSpan.Zero;

    /// <summary>Gets the time by which the next heartbeat is overdue, or zero.</summary>
    public TimeSpan HeartbeatDelayAt(TimeSpan now)
    {
        var dueAt = _heartbeatAt + CacheTiming.Heartbeat;
        return now > dueAt ? now - dueAt : TimeSpan.Zero;
    }

    /// <summary>Makes the next status due even if it has not changed.</summary>
    public void ForceNext() => _isForced = true;

    /// <summary>While this node's heartbeats are late, any event sends a status, so that the leases are still renewed.</summary>
    public void OnClock(TimeSpan now)
    {
        if (now - SentAt > CacheTiming.Heartbeat * 2)
        {
            ForceNext();
        }
    }

    public void OnHeartbeat(TimeSpan now)
    {
        _heartbeatAt = now;
        ForceNext();
    }

    /// <summary>Returns whether a status is due, and if so records it as sent.</summary>
    public bool TrySend(TimeSpan now, NodeStatus status)
    {
        if (!_isForced && status == _lastSent)
        {
            return false;
        }

        _isForced = false;
        _lastSent = status;
        SentAt = now > SentAt ? now : SentAt + TimeSpan.FromTicks(1);
        return true;
    }
}
