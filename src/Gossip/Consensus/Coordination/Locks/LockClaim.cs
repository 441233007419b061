using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Tracks one of this node's lock requests, until the request is refused or its release is committed.</summary>
internal sealed class LockClaim(long number, string name, LockSharing terms, bool waits, Instant deadline)
{
    public long Number { get; } = number;

    public string Name { get; } = name;

    public LockSharing Terms { get; } = terms;

    /// <summary>Whether the request is queued if the lock is not free.</summary>
    public bool Waits { get; } = waits;

    /// <summary>The deadline for acquiring the lock.</summary>
    public Instant Deadline { get; } = deadline;

    /// <summary>
    /// The stage. Only <see cref="LockClaims"/> sets it. It starts as <see cref="ClaimStage.Releasing"/>, so that the move to <see cref="ClaimStage.Pending"/>
    /// counts the new request as wanted.
    /// </summary>
    public ClaimStage Stage { get; set; } = ClaimStage.Releasing;

    /// <summary>The ticket (local id) of the operation in flight for this request; 0 if there is none.</summary>
    public Ticket PendingTicket { get; set; }

    /// <summary>The node that should get the lock when this request releases it, if the user chose one.</summary>
    public NodeId Next { get; set; }
}

/// <summary>The stage of a request.</summary>
internal enum ClaimStage
{
    /// <summary>The request has not been answered under the node's current lease.</summary>
    Pending,

    /// <summary>The request is in the lock's queue.</summary>
    Queued,

    /// <summary>This node holds the lock.</summary>
    Held,

    /// <summary>This node is done with the request, but its release has yet to be committed.</summary>
    Releasing,
}
