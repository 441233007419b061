using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Finds client sessions that have been idle for so long that no running client still waits for their results. Idle time is measured on the proposer's own
/// monotonic clock, starting when it became the coordinator. A jump of the wall clock therefore has no effect, and a change of coordinator can only make
/// sessions last longer.
/// </summary>
internal sealed class SessionExpiry(TimeSpan retention)
{
    /// <summary>The number of checks within the retention time.</summary>
    private const int ChecksPerRetention = 8;

    private readonly Dictionary<NodeInstance, (Instant At, long Serial)> _idleSince = [];
    private Instant _nextCheck;

    /// <summary>Restarts the idle time of all sessions. Called when this node becomes the coordinator.</summary>
    public void Begin(Instant now)
    {
        _idleSince.Clear();
        _nextCheck = now + retention.DividedBy(ChecksPerRetention);
    }

    /// <summary>Records that the value with this serial stores a new result of the session.</summary>
    public void MarkUsed(NodeInstance session, Instant now, long serial) => _idleSince[session] = (now, serial);

    /// <summary>Gets the sessions of the value that can be removed.</summary>
    /// <param name="value">The value at the start of the round.</param>
    /// <param name="now">The time.</param>
    /// <param name="forgotten">A serial by which all results of these sessions had been stored; 0 if there are no such sessions.</param>
    public ImmutableArray<NodeInstance> CollectExpired(RegisterValue value, Instant now, out long forgotten)
    {
        forgotten = 0;
        if (now < _nextCheck)
        {
            return [];
        }

        _nextCheck = now + retention.DividedBy(ChecksPerRetention);
        var expired = ImmutableArray.CreateBuilder<NodeInstance>();
        foreach (var (session, _) in value.Sessions.All)
        {
            if (!_idleSince.TryGetValue(session, out var since))
            {
                _idleSince[session] = (now, value.Serial);
            }
            else if (now - since.At >= retention)
            {
                expired.Add(session);
                forgotten = Math.Max(forgotten, since.Serial);
                _idleSince.Remove(session);
            }
        }

        return expired.ToImmutable();
    }
}
