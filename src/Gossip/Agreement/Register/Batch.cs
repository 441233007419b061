using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// All changes of one round, in order. Applying the later batches to an old value gives the new value, so acceptors with the old value need only the batches.
/// Changes without effect are not included.
/// </summary>
internal sealed class Batch
{
    /// <summary>The batch without changes.</summary>
    public static Batch Identity { get; } = new();

    /// <summary>Gives the empty register its identity.</summary>
    public Lineage NewLineage { get; init; }

    /// <summary>With <see cref="NewLineage"/>, for a successor: the results that clients of the lost register may still request.</summary>
    public Sessions? Inherited { get; init; }

    /// <summary>
    /// The coordinator's own change. See <see cref="IRegisterMaintenance.Due"/>. It is applied before the others, and has no client.
    /// </summary>
    public ReadOnlyMemory<byte> Maintenance { get; init; }

    public ImmutableArray<Change> Changes { get; init; } = [];

    /// <summary>Sessions whose results are removed, because they were idle for so long that none of their changes can arrive.</summary>
    public ImmutableArray<NodeInstance> Expired { get; init; } = [];

    /// <summary>Seals the epoch, unless empty. No further change happens in it, and these acceptors vote in the next one.</summary>
    public ImmutableArray<AcceptorId> Seal { get; init; } = [];

    public bool IsIdentity => NewLineage.IsNone && Maintenance.IsEmpty && Changes.IsEmpty && Expired.IsEmpty && Seal.IsEmpty;

    /// <summary>The encoded batch. It is created once, because it is sent several times, logged and hashed.</summary>
    public ReadOnlyMemory<byte> Encoded => field.IsEmpty ? field = BatchFormat.Encode(this) : field;
}
