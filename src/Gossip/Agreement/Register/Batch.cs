using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// The changes that one Paxos round applies, in order, to the register (the value that the voters agree on). Changes that have no effect are left out. An
/// acceptor that has an older value needs only the later batches to compute the current one.
/// </summary>
internal sealed class Batch
{
    /// <summary>The empty batch, which leaves the value unchanged.</summary>
    public static Batch Identity { get; } = new();

    /// <summary>The identity of the register. Set only in the batch that creates the register.</summary>
    public Lineage NewLineage { get; init; }

    /// <summary>
    /// The stored results of changes to a lost register, which its clients may still request. Set only in the batch that creates a successor (the register that
    /// replaces the lost one), together with <see cref="NewLineage"/>.
    /// </summary>
    public Sessions? Inherited { get; init; }

    /// <summary>
    /// A change that the coordinator makes itself, without a client (see <see cref="IRegisterMaintenance.GetDueChange"/>). It is applied before
    /// <see cref="Changes"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Maintenance { get; init; }

    public ImmutableArray<Change> Changes { get; init; } = [];

    /// <summary>The idle client sessions whose stored results are removed.</summary>
    public ImmutableArray<NodeInstance> Expired { get; init; } = [];

    /// <summary>The serial to which the batch raises <see cref="RegisterValue.Forgotten"/>, or 0. Older library versions do not set it.</summary>
    public long Forgotten { get; init; }

    /// <summary>
    /// The voters of the next epoch (the period in which one list of voters applies). If this is not empty, the batch seals the current epoch: no further
    /// changes are allowed in it.
    /// </summary>
    public ImmutableArray<AcceptorId> Seal { get; init; } = [];

    public bool IsIdentity => NewLineage.IsNone && Maintenance.IsEmpty && Changes.IsEmpty && Expired.IsEmpty && Seal.IsEmpty;

    /// <summary>The encoded batch. It is cached, because a batch is hashed, written to the log and sent several times.</summary>
    public ReadOnlyMemory<byte> Encoded => field.IsEmpty ? field = BatchFormat.Encode(this) : field;
}
