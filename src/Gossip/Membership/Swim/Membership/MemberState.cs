namespace Gossip;

/// <summary>The state of a member in one node's view of the cluster.</summary>
public enum MemberState
{
    /// <summary>The node is starting and not yet part of the cluster. Only the node itself sees this state.</summary>
    Joining = 0,

    /// <summary>The member answers probes.</summary>
    Alive = 1,

    /// <summary>
    /// The member did not answer a probe from this node or from another member. It is declared dead unless it soon refutes the suspicion (SWIM §4.2).
    /// </summary>
    Suspect = 2,

    /// <summary>The member announced that it is leaving, and is finishing its work.</summary>
    Leaving = 3,

    /// <summary>The member did not refute a suspicion in time, or the node restarted and its new generation replaced this one.</summary>
    Dead = 4,

    /// <summary>The member announced that it has left, or an operator asked the cluster to forget it.</summary>
    Left = 5,
}
