using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>
/// An operation on the register (the value that the voters agree on) that holds the locks and the store. An operation carries all the data that it depends on,
/// so it has the same result on every node.
/// </summary>
internal abstract record CoordinationChange
{
    /// <summary>
    /// The version at which a new register starts, computed from the sender's clock. It keeps fencing tokens and versions rising when no node remembers the
    /// previous register, for example after all nodes restart without data on disk. The floor also applies to a successor, a register that replaces a lost one.
    /// A successor grants no locks at first, and during that pause a higher floor raises its version.
    /// </summary>
    public long Floor { get; init; }

    /// <summary>Whether the operation overtakes the node's other waiting operations. Those that keep or end the lease do, so load cannot cost a lock.</summary>
    public bool IsUrgent => this is RenewLease or OpenLease or CloseLease;

    /// <summary>
    /// Sets <see cref="Floor"/> if this operation can be the first one applied to a register. Other client operations need an existing lease, so they cannot be
    /// first. The floor is set even if this node knows an existing register, because that register may since have been replaced by a new one.
    /// </summary>
    public CoordinationChange WithFloor(long floor) => this is OpenLease or WriteStore ? this with { Floor = floor } : this;
}

/// <summary>Opens a node's lease. When the lease ends, the node loses all its locks.</summary>
/// <param name="Owner">The node, with its generation.</param>
/// <param name="Duration">How long the lease lasts after each renewal.</param>
/// <param name="Address">The address of the node, used only for display.</param>
/// <param name="Watches">Whether the node is notified when the state of the locks or the store changes.</param>
internal sealed record OpenLease(NodeInstance Owner, TimeSpan Duration, string Address, bool Watches = false) : CoordinationChange;

/// <summary>Renews a lease. The state does not change, but a majority must still accept the operation.</summary>
/// <param name="Lease">The number of the lease.</param>
/// <param name="ListsAfter">
/// The result lists the locks that the lease holds and was granted after this version. Older library versions ignore it, and list all of the lease's locks.
/// The voters never replay a renewal, so they need not agree on its result.
/// </param>
internal sealed record RenewLease(long Lease, long ListsAfter = 0) : CoordinationChange;

/// <summary>Ends a lease that its node does not need, for example at shutdown. The lease's locks pass immediately to the next waiting requests.</summary>
/// <param name="Lease">The number of the lease.</param>
internal sealed record CloseLease(long Lease) : CoordinationChange;

/// <summary>Turns change notifications on or off for the node that owns a lease.</summary>
/// <param name="Lease">The number of the lease.</param>
/// <param name="Watches">Whether the node is notified when the state of the locks or the store changes.</param>
internal sealed record SetWatching(long Lease, bool Watches) : CoordinationChange;

/// <summary>Requests a lock. A repeated request has no effect.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request, from a counter on the requesting node.</param>
/// <param name="Name">The name of the lock.</param>
/// <param name="Terms">The sharing rules of the lock.</param>
/// <param name="Waits">Whether the request is queued if the lock is not free.</param>
internal sealed record RequestLock(long Lease, long Request, string Name, LockTerms Terms, bool Waits) : CoordinationChange;

/// <summary>Releases a lock, or withdraws a waiting request.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request.</param>
/// <param name="Next">The node that gets the lock next, if it is waiting for the lock. Default: the first node in the queue.</param>
internal sealed record ReleaseLock(long Lease, long Request, NodeId Next = default) : CoordinationChange;

/// <summary>Changes entries of the store atomically: all edits are applied if all conditions hold, otherwise none.</summary>
/// <param name="Conditions">The conditions.</param>
/// <param name="Edits">The changes, in order.</param>
internal sealed record WriteStore(ImmutableArray<StoreCondition> Conditions, ImmutableArray<StoreEdit> Edits) : CoordinationChange;

/// <summary>
/// Records the passage of time, which only the coordinator (the node that proposes changes) measures. It ends expired leases, advances the register's clock,
/// and can end a successor's pause.
/// </summary>
/// <param name="ExpiredLeases">The numbers of the expired leases.</param>
/// <param name="Clock">The new time on the register's clock. Entries that have expired by then are removed.</param>
/// <param name="EndsPause">Whether to end the pause during which a successor grants no locks.</param>
internal sealed record AdvanceTime(ImmutableArray<long> ExpiredLeases, TimeSpan Clock, bool EndsPause) : CoordinationChange;

/// <summary>Initializes a successor from the state of the lost register. Valid only as the successor's first change.</summary>
/// <param name="State">The initial state.</param>
internal sealed record RestoreState(CoordinationState State) : CoordinationChange;

/// <summary>The sharing rules of a lock.</summary>
/// <param name="Permits">How many non-shared requests can hold the lock at the same time. All requests for one lock must use the same number.</param>
/// <param name="IsShared">Whether the request can hold the lock together with all other shared requests.</param>
internal sealed record LockTerms(int Permits = 1, bool IsShared = false)
{
    /// <summary>One holder at a time.</summary>
    public static LockTerms Exclusive { get; } = new();
}
