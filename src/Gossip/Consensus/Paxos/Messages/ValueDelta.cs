using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>A register value in transit: either the batches of changes that produce it from an earlier value, or the whole value.</summary>
/// <param name="Base">The position of the earlier value that the batches apply to.</param>
/// <param name="Batches">The batches in order.</param>
/// <param name="Full">The whole value, or null if batches are sent instead.</param>
/// <param name="After">The position of the resulting value.</param>
[WireMessage]
internal sealed partial record ValueDelta(
    [Field(1)] Position Base, [Field(2)] ImmutableArray<Batch> Batches, [Field(3)] RegisterValue? Full, [Field(4)] Position After)
{
    private const int Overhead = 256;

    /// <summary>
    /// The resulting value, in a delta that has not left its node. It saves the proposer, the acceptor and the client of one node from each applying the
    /// batches, and from each holding its own copy of the written data.
    /// </summary>
    public RegisterValue? Result { get; init; }

    /// <summary>An upper bound of the encoded size.</summary>
    internal int SizeHint => Overhead + (Full?.Encoded.Length ?? 0) + BatchBytes + (Batches.Length * Overhead);

    internal int BatchBytes
    {
        get
        {
            var bytes = 0;
            foreach (var batch in Batches)
            {
                bytes += batch.Encoded.Length;
            }

            return bytes;
        }
    }

    public static ValueDelta Of(RegisterValue full) => new(Position.None, [], full, full.Position);

    /// <summary>Applies the delta to <paramref name="held"/>. Returns null if that does not produce the value at <see cref="After"/>.</summary>
    public RegisterValue? ApplyTo(RegisterValue? held)
    {
        var value = Full;
        if (value is null && held?.Position == Base)
        {
            value = Result ?? held.Apply(Batches);
        }

        return value?.Position == After ? value : null;
    }

    private static bool TryReadBatches(ReadOnlySpan<byte> bytes, ImmutableArray<Batch>.Builder batches)
    {
        var good = Batch.TryReadShared(bytes, out var batch);
        batches.Add(batch);
        return good;
    }
}
