using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>An operation on locks or on the store. It contains all data that it depends on, so it has the same result on every node.</summary>
internal abstract record CoordinationChange
{
    /// <summary>
    /// The version at which a new register begins. A register that is paused after a succession also rises to it. Nodes compute this floor from their
    /// clocks. So tokens and versions continue to rise when all nodes restart without data on disk, and when a new register replaces one that no node
    /// remembers.
    /// </summary>
    public long Floor { get; init; }

    /// <summary>
    /// Adds the floor to the operations that can be the first of a register. All others need a lease. The floor is added even if the node knows a
    /// state, because a new register may have replaced the one with that state.
    /// </summary>
    public CoordinationChange Above(long floor) => this is OpenLease or WriteStore ? this with { Floor = floor } : this;
}

/// <summary>Opens the lease of a node. All locks of the node end with it.</summary>
/// <param name="Owner">The process start of the node.</param>
/// <param name="Time">The duration of the lease after a renewal.</param>
/// <param name="Address">The address of the node, for display.</param>
/// <param name="Watches">Whether the node is notified of changes.</param>
internal sealed record OpenLease(NodeInstance Owner, TimeSpan Time, string Address, bool Watches = false) : CoordinationChange;

/// <summary>
/// Renews a lease. It changes nothing, but a majority must accept it like any change. The answer lists the locks that the lease holds.
/// </summary>
/// <param name="Lease">The number of the lease.</param>
internal sealed record RenewLease(long Lease) : CoordinationChange;

/// <summary>Ends a lease because its node stops. Its locks go to the next in line at once.</summary>
/// <param name="Lease">The number of the lease.</param>
internal sealed record CloseLease(long Lease) : CoordinationChange;

/// <summary>Turns notifications of changes on or off for the node of a lease.</summary>
/// <param name="Lease">The number of the lease.</param>
/// <param name="Watches">Whether the node is notified of changes.</param>
internal sealed record WatchState(long Lease, bool Watches) : CoordinationChange;

/// <summary>Requests a lock. A repeated request has no effect.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request. The node counts its requests.</param>
/// <param name="Name">The name of the lock.</param>
/// <param name="Terms">The sharing rules of the lock.</param>
/// <param name="Waits">Whether the request waits in line when the lock is not free.</param>
internal sealed record RequestLock(long Lease, long Request, string Name, LockTerms Terms, bool Waits) : CoordinationChange;

/// <summary>Releases a lock, or withdraws a waiting request.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request.</param>
/// <param name="Next">The node that gets the lock next, if it waits for it. None for the first request in line.</param>
internal sealed record ReleaseLock(long Lease, long Request, NodeId Next = default) : CoordinationChange;

/// <summary>Changes entries of the store: all of them if all conditions hold, else none.</summary>
/// <param name="Conditions">The conditions.</param>
/// <param name="Edits">The changes, in order.</param>
internal sealed record WriteStore(ImmutableArray<StoreCondition> Conditions, ImmutableArray<StoreEdit> Edits) : CoordinationChange;

/// <summary>
/// Records what only the coordinator can measure: expired leases, the time of the register, and the end of the pause after a succession.
/// </summary>
/// <param name="Ended">The numbers of the expired leases.</param>
/// <param name="Clock">The time of the register. Entries whose time to live has ended are removed.</param>
/// <param name="EndsPause">Whether the pause after a succession ends, so that locks are granted again.</param>
internal sealed record AdvanceTime(ImmutableArray<long> Ended, TimeSpan Clock, bool EndsPause) : CoordinationChange;

/// <summary>Fills a new register that succeeds a lost one. It is valid only as the first change.</summary>
/// <param name="State">The initial state.</param>
internal sealed record RestoreState(CoordinationState State) : CoordinationChange;

/// <summary>The sharing rules of a lock.</summary>
/// <param name="Permits">The number of requests that can hold the lock at the same time. It must be equal in all requests for one lock.</param>
/// <param name="IsShared">Whether the request can hold the lock together with all other shared requests.</param>
internal sealed record LockTerms(int Permits = 1, bool IsShared = false)
{
    /// <summary>One holder at a time.</summary>
    public static LockTerms Exclusive { get; } = new();
}
