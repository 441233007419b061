using System.Collections.Immutable;
using Gossip.Wire;
using static Gossip.Coordination.CoordinationLimits;

namespace Gossip.Coordination;

/// <summary>
/// An operation on the register (the value that the voters agree on) that holds the locks and the store. An operation carries all the data that it depends on,
/// so it has the same result on every node.
/// </summary>
/// <remarks>
/// An operation with an unknown field or kind is refused. If a node ignored the field, its result would differ from what the client requested and from what
/// newer voters compute. Old and new voters must always compute the same result, so adding a field must not change the effect of operations that lack it.
/// Write a new option's field only if the option is used, and give changed behaviour a new kind.
/// </remarks>
[WireMessage(RefusesUnknown = true, Order = [2, 1]), KindField(OperationFormat.KindField, typeof(int))]
internal abstract partial record CoordinationChange
{
    /// <summary>
    /// The version at which a new register starts, computed from the sender's clock. It keeps fencing tokens and versions rising when no node remembers the
    /// previous register, for example after all nodes restart without data on disk. The floor also applies to a successor, a register that replaces a lost one.
    /// A successor grants no locks at first, and during that pause a higher floor raises its version.
    /// </summary>
    /// <remarks>Versions rise from the floor, and lease numbers are versions. The floor's limit is therefore lower than theirs.</remarks>
    [Field(2, Max = MaxNumber / 2)]
    public long Floor { get; init; }

    /// <summary>Whether the operation overtakes the node's other waiting operations. Those that keep or end the lease do, so load cannot cost a lock.</summary>
    public bool IsUrgent => this is RenewLease or OpenLease or CloseLease;

    /// <summary>
    /// Sets <see cref="Floor"/> if this operation can be the first one applied to a register. Other client operations need an existing lease, so they cannot be
    /// first. The floor is set even if this node knows an existing register, because that register may since have been replaced by a new one.
    /// </summary>
    public CoordinationChange WithFloor(long floor) =>
        this is OpenLease or WriteStore or RaiseVersion or EnlargeStore or AppendToQueues ? this with { Floor = floor } : this;
}

/// <summary>Opens a node's lease. When the lease ends, the node loses all its locks.</summary>
/// <param name="Owner">The node, with its generation.</param>
/// <param name="Duration">How long the lease lasts after each renewal.</param>
/// <param name="Address">The address of the node, used only for display.</param>
/// <param name="Watches">Whether the node is notified when the state of the locks or the store changes.</param>
[WireKind(1)]
internal sealed record OpenLease(
    [Field(9)] NodeInstance Owner,
    [Field(10, Max = MaxNumber)] TimeSpan Duration,
    [Field(11, MaxBytes = MaxNameBytes)] string Address,
    [Field(12)] bool Watches = false) : CoordinationChange
{
    public bool IsWellFormed() => Duration >= MinLeaseTime && Duration <= MaxLeaseTime;
}

/// <summary>Renews a lease. The state does not change, but a majority must still accept the operation.</summary>
/// <param name="Lease">The number of the lease.</param>
/// <param name="ListsAfter">
/// The result lists the locks that the lease holds and was granted after this version.
/// The voters never replay a renewal, so they need not agree on its result. It has the field number of <see cref="RequestLock.Request"/>.
/// </param>
[WireKind(OperationFormat.RenewKind)]
internal sealed record RenewLease([Field(3, Max = MaxNumber)] long Lease, [Field(4, Max = MaxNumber)] long ListsAfter = 0) : CoordinationChange;

/// <summary>Ends a lease that its node does not need, for example at shutdown. The lease's locks pass immediately to the next waiting requests.</summary>
/// <param name="Lease">The number of the lease.</param>
[WireKind(3)]
internal sealed record CloseLease([Field(3, Max = MaxNumber)] long Lease) : CoordinationChange;

/// <summary>Turns change notifications on or off for the node that owns a lease.</summary>
/// <param name="Lease">The number of the lease.</param>
/// <param name="Watches">Whether the node is notified when the state of the locks or the store changes.</param>
[WireKind(4)]
internal sealed record SetWatching([Field(3, Max = MaxNumber)] long Lease, [Field(12)] bool Watches) : CoordinationChange;

/// <summary>Requests a lock. A repeated request has no effect.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request, from a counter on the requesting node.</param>
/// <param name="Name">The name of the lock.</param>
/// <param name="Terms">The sharing rules of the lock.</param>
/// <param name="Waits">Whether the request is queued if the lock is not free.</param>
[WireKind(5)]
internal sealed record RequestLock(
    [Field(3, Max = MaxNumber)] long Lease,
    [Field(4, Max = MaxNumber)] long Request,
    [Field(5, MaxBytes = MaxNameBytes)] string Name,
    [Inline] LockSharing Terms,
    [Field(8)] bool Waits) : CoordinationChange
{
    public bool IsWellFormed() => Name.Length > 0 && Terms.Permits is > 0 and <= MaxPermits;
}

/// <summary>Releases a lock, or withdraws a waiting request.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request.</param>
/// <param name="Next">The node that gets the lock next, if it is waiting for the lock. Default: the first node in the queue.</param>
[WireKind(6)]
internal sealed record ReleaseLock(
    [Field(3, Max = MaxNumber)] long Lease,
    [Field(4, Max = MaxNumber)] long Request,
    [Field(13, IsOptional = true)] NodeId Next = default) : CoordinationChange;

/// <summary>Changes entries of the store atomically: all edits are applied if all conditions hold, otherwise none.</summary>
/// <param name="Conditions">The conditions.</param>
/// <param name="Edits">The changes, in order.</param>
[WireKind(7, Order = [19])]
internal sealed record WriteStore(
    [Field(14, MaxCount = MaxEdits)] ImmutableArray<StoreCondition> Conditions,
    [Field(15, MaxCount = MaxEdits)] ImmutableArray<StoreEdit> Edits) : CoordinationChange
{
    /// <summary>Whether an edit has a time to live. It is written for <see cref="OperationHeader"/>, which does not read the edits.</summary>
    [Field(19)]
    internal bool HasTimeToLive => Edits.Any(static edit => edit is SetEntry { TimeToLive.Ticks: > 0 });

    /// <summary>Whether the application's entries in the cache's prefix count as its own, and are not evicted. Writes in old logs lack it.</summary>
    [Field(29)]
    public bool SparesOwnEntries { get; init; }

    /// <summary>The first edit whose value only a large store accepts, or null.</summary>
    public SetEntry? FindLargeValue()
    {
        foreach (var edit in Edits)
        {
            if (edit is SetEntry { Value.Length: > SmallValueBytes } set)
            {
                return set;
            }
        }

        return null;
    }

    /// <summary>Reads one edit, and refuses a second edit of the same key.</summary>
    internal static bool TryReadEdits(ReadOnlySpan<byte> bytes, ImmutableArray<StoreEdit>.Builder edits)
    {
        var good = StoreEdit.TryRead(bytes, out var edit);
        for (var i = 0; good && i < edits.Count; i++)
        {
            good = edits[i].Key != edit.Key;
        }

        edits.Add(edit);
        return good;
    }
}

/// <summary>
/// Records the passage of time, which only the coordinator (the node that proposes changes) measures. It ends expired leases, advances the register's clock,
/// and can end a successor's pause.
/// </summary>
/// <param name="ExpiredLeases">The numbers of the expired leases.</param>
/// <param name="Clock">The new time on the register's clock. Entries that have expired by then are removed.</param>
/// <param name="EndsPause">Whether to end the pause during which a successor grants no locks.</param>
[WireKind(OperationFormat.AdvanceTimeKind, Order = [10, 17, 16])]
internal sealed record AdvanceTime(
    [Field(16)] ImmutableArray<long> ExpiredLeases, [Field(10, Max = MaxNumber)] TimeSpan Clock, [Field(17)] bool EndsPause) : CoordinationChange;

/// <summary>Initializes a successor from the state of the lost register. Valid only as the successor's first change.</summary>
/// <param name="State">The initial state.</param>
[WireKind(OperationFormat.RestoreKind)]
internal sealed record RestoreState([Field(18, Schema = nameof(CoordinationSnapshot))] CoordinationState State) : CoordinationChange
{
    internal static bool TryReadState(ReadOnlySpan<byte> bytes, out CoordinationState? state) => CoordinationFormat.TryReadState(bytes, out state);

    internal static void WriteState(ref WireWriter writer, int field, CoordinationState state) => writer.Bytes(field, CoordinationFormat.Encode(state));
}

/// <summary>
/// Raises the version above that of a backup, and at least to the <see cref="CoordinationChange.Floor"/>. The floor covers the fencing tokens that the
/// backup's cluster issued after the backup.
/// </summary>
/// <param name="Above">The version of the backup. It has the limit of the floor, so half of the range always remains.</param>
[WireKind(27)]
internal sealed record RaiseVersion([Field(3, Max = MaxNumber)] long Above) : CoordinationChange
{
    public bool IsWellFormed() => Above < MaxNumber / 2;
}

/// <summary>Makes the store large, permanently.</summary>
[WireKind(10)]
internal sealed record EnlargeStore : CoordinationChange;

/// <summary>Appends values to queues of a large store; see <see cref="QueueRules"/>. Its <see cref="CoordinationChange.Floor"/> dates them.</summary>
/// <param name="Values">The values, in order.</param>
/// <param name="Limit">The size in bytes that all queues together may reach.</param>
[WireKind(33)]
internal sealed record AppendToQueues(
    [Field(34, MaxCount = MaxEdits)] ImmutableArray<QueuedValue> Values, [Field(35, Max = MaxBacklogBytes)] int Limit) : CoordinationChange
{
    /// <summary>The bytes by which this append may exceed the limit.</summary>
    [Field(36, Max = MaxBacklogBytes)]
    public int Headroom { get; init; }

    public bool IsWellFormed() => Limit > 0 && Limit + Headroom <= MaxBacklogBytes;
}

/// <summary>A value for a queue.</summary>
/// <param name="Queue">The start of the keys of the queue.</param>
/// <param name="Value">The value.</param>
[WireMessage(RefusesUnknown = true)]
internal readonly partial record struct QueuedValue(
    [Field(1, MaxBytes = MaxNameBytes - QueueRules.Digits, IsRequired = true)] string Queue, [Field(2, MaxBytes = MaxValueBytes)] ReadOnlyMemory<byte> Value)
{
    private bool IsWellFormed() => Queue.StartsWith(QueueRules.Prefix, StringComparison.Ordinal) && Queue.EndsWith('/');
}

/// <summary>The sharing rules of a lock.</summary>
/// <param name="Permits">How many non-shared requests can hold the lock at the same time. All requests for one lock must use the same number.</param>
/// <param name="IsShared">Whether the request can hold the lock together with all other shared requests.</param>
internal sealed record LockSharing([Field(6)] int Permits = 1, [Field(7)] bool IsShared = false)
{
    /// <summary>One holder at a time.</summary>
    public static LockSharing Exclusive { get; } = new();
}
