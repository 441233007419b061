using System.Numerics;

namespace Gossip.Caching;

/// <summary>What gossip says of a node.</summary>
internal enum GossipPresence
{
    /// <summary>Unknown, or declared dead for its silence. It may still run.</summary>
    Absent,

    /// <summary>It answers no probes, and still has time to recover.</summary>
    Suspected,

    /// <summary>Its port is closed, but gossip still gives it time to show that it runs.</summary>
    PortClosed,
    Running,

    /// <summary>Its port is closed, or the platform has deleted it.</summary>
    Crashed,

    /// <summary>It has said that it leaves, so it serves no more.</summary>
    Left,
}

/// <summary>What this node knows of another node of the cache: its latest status, and whether it is slow, silent or gone.</summary>
internal sealed class CachePeer(NodeInstance node)
{
    /// <summary>The last 20 heartbeats.</summary>
    private const uint Window = (1 << 20) - 1;

    private const int SlowHeartbeats = 8;

    /// <summary>A bit for each heartbeat in the window, set if the peer was late.</summary>
    private uint _lateHeartbeats;

    /// <summary>The peer votes for no table without this node before this time, on this node's clock.</summary>
    private TimeSpan _grantEnd;

    /// <summary>Since when the peer has seemed ended. Gossip can confirm that much later than a lease lasts.</summary>
    private TimeSpan? _goneSince;

    private int _heartbeatsSinceEnd;

    public NodeInstance Node => node;

    public GossipPresence Presence { get; private set; }

    public NodeStatus Status { get; private set; } = new();

    /// <summary>The table that <see cref="Status"/> names, if this node has seen it.</summary>
    public PartitionTable? Table { get; private set; }

    public TimeSpan ReceivedAt { get; private set; }

    /// <summary>The latest possible start of a lease that this node has granted to the peer.</summary>
    public TimeSpan GrantedAt { get; set; }

    public int MissedHeartbeats { get; private set; }

    /// <summary>When this node last came out of a pause in which the peer could have gone on without it.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>Whether the peer ended while it granted this node a lease. It then has not gone on without this node.</summary>
    public bool HasEndedInContact => HasEnded && _goneSince < _grantEnd;

    /// <summary>Whether the peer has ended so lately that members which this node cannot reach may still have leases from it.</summary>
    public bool MayHaveLeftLeases => HasEndedInContact && _heartbeatsSinceEnd <= CacheTiming.SilentHeartbeats;

    /// <summary>Whether the peer has ended so lately that its last status may still arrive, with a later table.</summary>
    public bool HasJustEnded => HasEnded && _heartbeatsSinceEnd <= CacheTiming.GraceHeartbeats;

    /// <summary>Whether the peer took part when this node could last use the cache, or has been in contact since. It may go on without this node.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Whether the peer may be serving the cache beyond this node's reach.</summary>
    public bool IsMissing => (IsAwaited || IsPresent) && !IsReachable && !HasEnded;

    /// <summary>Whether the peer has acknowledged no status since this node's pause, and so may have removed this node.</summary>
    public bool MayHaveGoneOn => PausedUntil > Status.Echo;

    public bool IsPresent => Presence is not GossipPresence.Absent && !HasEnded;

    public bool HasEnded => Presence >= GossipPresence.Crashed;

    public bool IsSilent => MissedHeartbeats >= CacheTiming.SilentHeartbeats;

    public bool IsReachable => ReceivedAt != default && !IsSilent && !HasEnded;

    public bool IsSuspect => IsSilent || BitOperations.PopCount(_lateHeartbeats) >= SlowHeartbeats;

    public bool IsPrompt => BitOperations.PopCount(_lateHeartbeats) <= SlowHeartbeats / 2;

    public bool IsMember => Table?.Has(Status.MemberId) == true;

    /// <summary>Whether the peer's thread pool is far slower than this node's.</summary>
    /// <remarks>A node that is starved itself accuses no peer. It would be left with the only copy of the entries, and may be killed next.</remarks>
    public bool IsStarved(TimeSpan ownDelay) => ownDelay <= CacheTiming.Heartbeat && Status.Delay > CacheTiming.Heartbeat + (ownDelay * 4);

    public void OnPresence(TimeSpan now, GossipPresence presence)
    {
        var isPresent = presence is GossipPresence.Suspected or GossipPresence.PortClosed or GossipPresence.Running;
        if (!isPresent && presence <= Presence && HasEnded)
        {
            return; // an end still counts when gossip has forgotten the node
        }

        Presence = presence;
        _goneSince = HasEnded || presence == GossipPresence.PortClosed ? _goneSince ?? now : null;
    }

    public void OnStatus(TimeSpan now, NodeStatus status, PartitionTable? own)
    {
        // A status leaves its table out if the receiver is known to have it.
        if (own?.Id == status.TableId)
        {
            Table = own;
        }
        else if (Table?.Id != status.TableId)
        {
            Table = status.Table;
        }

        if (ReceivedAt == default)
        {
            _lateHeartbeats = 0; // the wait for the first status is no sign of slowness
        }

        if (status.Grants)
        {
            _grantEnd = status.Echo + CacheTiming.Lease;
        }

        if (status.Echo > _goneSince)
        {
            _goneSince = null;
        }

        Status = status;
        IsAwaited = true;
        ReceivedAt = now;
        MissedHeartbeats = 0;
    }

    /// <summary>The peer counts its lease from the sending of its latest status, which was before this node received it.</summary>
    public void OnLeaseGranted()
    {
        if (ReceivedAt > GrantedAt)
        {
            GrantedAt = ReceivedAt;
        }
    }

    /// <summary>A peer is late only in comparison with this node, so equally busy nodes do not count as slow.</summary>
    public void OnHeartbeat(TimeSpan now, TimeSpan interval, TimeSpan ownDelay)
    {
        var isStatusLate = now - ReceivedAt > interval * 1.25;
        var isEchoLate = now - Status.Echo > interval * 2.5;
        var isLate = isStatusLate || isEchoLate || IsStarved(ownDelay);
        _lateHeartbeats = ((_lateHeartbeats << 1) | (isLate ? 1U : 0)) & Window;
        MissedHeartbeats = Math.Min(MissedHeartbeats + 1, CacheTiming.GiveUpHeartbeats);
        _heartbeatsSinceEnd = HasEnded ? Math.Min(_heartbeatsSinceEnd + 1, CacheTiming.GiveUpHeartbeats) : 0;
    }
}
