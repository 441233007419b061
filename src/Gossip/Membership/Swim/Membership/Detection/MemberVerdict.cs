namespace Gossip;

/// <summary>What this node concludes about a member's process, from gossip, its own connections and the platform's list of nodes.</summary>
public enum MemberVerdict
{
    /// <summary>The member answers this node or other members.</summary>
    Running = 0,

    /// <summary>The member is not responding to probes. It may be paused or partitioned, or its host may be lost.</summary>
    Silent = 1,

    /// <summary>The member is not responding, and its host refuses connections. Its process has exited, unless a firewall rejects them.</summary>
    Refusing = 2,

    /// <summary>The member is dead, and the platform has taken it off its list (see <see cref="GossipOptions.SeedsListAllNodes"/>).</summary>
    Unlisted = 3,

    /// <summary>The member has left, or it is both refusing and unlisted.</summary>
    Ended = 4,
}
