using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Finds client sessions that have been idle for so long that none of their changes can still arrive. Idle time is measured on the proposer's own monotonic
/// clock, starting when it became the coordinator. A jump of the wall clock therefore has no effect, and a change of coordinator can only make sessions last
/// longer.
/// </summary>
internal sealed class SessionExpiry(TimeSpan retention)
{
    /// <summary>The number of checks within the retention time.</summary>
    private const int ChecksPerRetention = 8;

    private readonly Dictionary<NodeInstance, long> _lastUsed = [];
    private long _nextCheck;

    /// <summary>Restarts the idle time of all sessions. Called when this node becomes the coordinator.</summary>
    public void Begin(long now)
    {
        _lastUsed.Clear();
        _nextCheck = now + (retention.Ticks / ChecksPerRetention);
    }

    public void MarkUsed(NodeInstance session, long now) => _lastUsed[session] = now;

    /// <summary>Gets the sessions of the value that can be removed.</summary>
    public ImmutableArray<NodeInstance> CollectExpired(RegisterValue value, long now)
    {
        if (now < _nextCheck)
        {
            return [];
        }

        _nextCheck = now + (retention.Ticks / ChecksPerRetention);
        var expired = ImmutableArray.CreateBuilder<NodeInstance>();
        foreach (var (session, _) in value.Sessions.All)
        {
            if (!_lastUsed.TryGetValue(session, out var last))
            {
                _lastUsed[session] = now;
            }
            else if (now - last >= retention.Ticks)
            {
                expired.Add(session);
                _lastUsed.Remove(session);
            }
        }

        return expired.ToImmutable();
    }
}
