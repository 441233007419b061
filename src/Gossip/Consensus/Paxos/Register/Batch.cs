using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The changes that one Paxos round applies, in order, to the register (the value that the voters agree on). Changes that have no effect are left out. An
/// acceptor that has an older value needs only the later batches to compute the current one.
/// </summary>
[WireMessage(Order = [1, 5, 6, 2, 3, 4])]
internal sealed partial class Batch
{
    /// <summary>The empty batch, which leaves the value unchanged.</summary>
    public static Batch Identity { get; } = new();

    /// <summary>The identity of the register. Set only in the batch that creates the register.</summary>
    [Field(1, IsOptional = true)]
    public HistoryId NewHistoryId { get; init; }

    /// <summary>
    /// The stored results of changes to a lost register, which its clients may still request. Set only in the batch that creates a successor (the register that
    /// replaces the lost one), together with <see cref="NewHistoryId"/>.
    /// </summary>
    public Sessions? Inherited { get; init; }

    /// <summary>
    /// A change that the coordinator makes itself, without a client (see <see cref="IRegisterMaintenance.GetDueChange"/>). It is applied before
    /// <see cref="Changes"/>.
    /// </summary>
    [Field(6, IsOptional = true)]
    public ReadOnlyMemory<byte> Maintenance { get; init; }

    [Field(2)]
    public ImmutableArray<Change> Changes { get; init; } = [];

    /// <summary>The idle client sessions whose stored results are removed.</summary>
    public ImmutableArray<NodeInstance> Expired { get; init; } = [];

    /// <summary>The serial to which the batch raises <see cref="RegisterValue.Forgotten"/>, or 0. Batches in older logs lack it.</summary>
    public long Forgotten { get; init; }

    /// <summary>
    /// The voters of the next epoch (the period in which one list of voters applies). If this is not empty, the batch seals the current epoch: no further
    /// changes are allowed in it.
    /// </summary>
    [Field(4, MaxCount = Configuration.MaxAcceptors)]
    public ImmutableArray<AcceptorId> Seal { get; init; } = [];

    public bool IsIdentity => this is { NewHistoryId.IsNone: true, Maintenance.IsEmpty: true, Changes: [], Expired: [], Seal: [] };

    /// <summary>The encoded batch. It is cached, because a batch is hashed, written to the log and sent several times.</summary>
    public ReadOnlyMemory<byte> Encoded
    {
        get
        {
            if (field.IsEmpty)
            {
                field = WireEncoding.Encode(this, Write);
            }

            return field;
        }

        private set;
    }

    [Field(5)]
    private IEnumerable<KeyValuePair<NodeInstance, Session>> InheritedSessions
    {
        get => Inherited?.All ?? [];
        init => Inherited = value.Any() ? Sessions.Of(value) : null;
    }

    /// <summary>
    /// <see cref="Forgotten"/> is written as the last expired session, with no node and the serial as its generation. Stored digests cover
    /// that encoding.
    /// </summary>
    [Field(3)]
    private ImmutableArray<NodeInstance> ExpiredAndForgotten
    {
        get => Forgotten == 0 ? Expired : Expired.Add(new NodeInstance(default, (ulong)Forgotten));
        init
        {
            Expired = value.RemoveAll(static session => session.Id.IsNone);
            foreach (var session in value)
            {
                // A serial that is out of range turns negative. It is not overwritten, so that IsWellFormed refuses the batch.
                if (session.Id.IsNone && Forgotten >= 0)
                {
                    Forgotten = (long)session.Generation;
                }
            }
        }
    }

    /// <summary>Reads a batch with one copy of its bytes, which serves as its encoding and as the bodies of its changes.</summary>
    public static bool TryReadShared(ReadOnlySpan<byte> bytes, out Batch batch)
    {
        var copy = ByteCopy.Of(bytes);
        using var shared = SharedBytes.All(copy);
        if (!TryRead(copy, out batch))
        {
            return false;
        }

        // Digests cover this release's encoding, so received bytes replace it only if they are the same.
        using var buffer = new RentedBuffer(copy.Length);
        var writer = new WireWriter(buffer.Bytes);
        Write(ref writer, batch);
        if (!writer.Overflowed && writer.Written.SequenceEqual(copy))
        {
            batch.Encoded = copy;
        }

        return true;
    }

    private bool IsWellFormed() => Forgotten >= 0;
}
