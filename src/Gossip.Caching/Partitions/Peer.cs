using System.Numerics;

namespace Gossip.Caching;

/// <summary>What gossip says of a node.</summary>
internal enum Presence
{
    /// <summary>Unknown, or declared dead for its silence. It may still run.</summary>
    Absent,

    /// <summary>It answers no probes, and still has time to recover.</summary>
    Suspected,
    Running,

    /// <summary>Its port is closed, or the platform has deleted it.</summary>
    Crashed,

    /// <summary>It has said that it leaves, so it serves no more.</summary>
    Left,
}

/// <summary>What this node knows of another node of the cache.</summary>
internal sealed class Peer(NodeInstance node)
{
    /// <summary>The last 20 beats.</summary>
    private const uint Window = (1 << 20) - 1;

    private const int SlowBeats = 8;

    private uint _lateBeats;

    public NodeInstance Node => node;

    public Presence Presence { get; private set; }

    public NodeStatus Status { get; private set; } = new();

    /// <summary>The table that <see cref="Status"/> names, if this node has seen it.</summary>
    public PartitionTable? Table { get; private set; }

    public TimeSpan HeardAt { get; private set; }

    /// <summary>The latest time from which it may count a lease that this node has granted.</summary>
    public TimeSpan GrantedAt { get; set; }

    public int QuietBeats { get; private set; }

    /// <summary>When this node last came out of a pause in which the peer could have gone on without it.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>Whether it ended while it was in touch with this node, and so no longer counts towards a majority.</summary>
    public bool IsExcused { get; private set; }

    public bool MayHaveGoneOn => PausedUntil > Status.Echo;

    public bool IsPresent => Presence is Presence.Suspected or Presence.Running;

    public bool HasEnded => Presence >= Presence.Crashed;

    public bool IsSilent => QuietBeats >= CacheTiming.SilentBeats;

    public bool IsHeard => HeardAt != default && !IsSilent && !HasEnded;

    public bool IsSuspect => IsSilent || BitOperations.PopCount(_lateBeats) >= SlowBeats;

    public bool IsPrompt => BitOperations.PopCount(_lateBeats) <= SlowBeats / 2;

    public bool IsSeated => Table?.Has(Status.SeatId) == true;

    /// <summary>A starved node finds no other one starved. It would take the only copy of the entries, and may be killed next.</summary>
    public bool IsStarved(TimeSpan ownDelay) => ownDelay <= CacheTiming.Beat && Status.Delay > CacheTiming.Beat + (ownDelay * 4);

    public void OnPresence(TimeSpan now, Presence presence)
    {
        var isPresent = presence is Presence.Suspected or Presence.Running;
        if (!isPresent && presence <= Presence && HasEnded)
        {
            return; // an end still counts when gossip has forgotten the node
        }

        if (presence < Presence.Crashed)
        {
            IsExcused = false;
        }
        else if (!IsExcused)
        {
            IsExcused = !MayHaveGoneOn && now - Status.Echo <= CacheTiming.Lost;
        }

        Presence = presence;
    }

    public void OnStatus(TimeSpan now, NodeStatus status, PartitionTable? own)
    {
        Table = own?.Id == status.TableId ? own : Table?.Id == status.TableId ? Table : status.Table;
        _lateBeats = HeardAt == default ? 0 : _lateBeats;
        (Status, HeardAt, QuietBeats) = (status, now, 0);
    }

    /// <summary>A peer is late only in comparison with this node, so equally busy nodes do not count as slow.</summary>
    public void OnBeat(TimeSpan now, TimeSpan interval, TimeSpan ownDelay)
    {
        var isLate = now - HeardAt > interval * 1.25 || now - Status.Echo > interval * 2.5 || IsStarved(ownDelay);
        _lateBeats = ((_lateBeats << 1) | (isLate ? 1U : 0)) & Window;
        QuietBeats = Math.Min(QuietBeats + 1, CacheTiming.HopelessBeats);
    }
}
