using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Identifies one value in the history of a register. The digest covers all changes up to that value, so the values of two competing proposals have different
/// positions even if their revisions are equal.
/// </summary>
/// <param name="Revision">The number of batches that changed the register.</param>
/// <param name="Digest">The first 128 bits of SHA-256 over the previous digest and the batch.</param>
[WireMessage]
internal readonly partial record struct Position([Field(1)] long Revision, Bits128 Digest)
{
    private const int DigestBytes = 16;

    [ThreadStatic]
    private static IncrementalHash? _hash; // reused, because creating one costs more than hashing a small batch

    /// <summary>The position that means "no value".</summary>
    public static Position None => default;

    [Field(2, IsFixed = true)]
    private ulong DigestHigh { get => Digest.High; init => Digest = Digest with { High = value }; }

    [Field(3, IsFixed = true)]
    private ulong DigestLow { get => Digest.Low; init => Digest = Digest with { Low = value }; }

    /// <summary>Gets the position of an empty register that starts with the given voters.</summary>
    public static Position Origin(ImmutableArray<AcceptorId> bootstrapNodes) => new(0, Chain(default, Encode(bootstrapNodes)));

    /// <summary>Gets the position after a batch.</summary>
    public Position After(Batch batch) => batch.IsIdentity ? this : new Position(Revision + 1, Chain(Digest, batch.Encoded.Span));

    /// <summary>
    /// Gets the position of the first value of the next epoch. An epoch is the period in which one list of voters applies. Call this on the position of the
    /// current epoch's last value.
    /// </summary>
    public Position StartOfNextEpoch(Configuration next) => new(Revision + 1, Chain(Digest, Encode(next.Acceptors)));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"r{Revision}#{Digest.High >> 32:x8}");

    private static Bits128 Chain(Bits128 before, ReadOnlySpan<byte> bytes)
    {
        var hash = _hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        before.Write(digest);
        hash.AppendData(digest[..DigestBytes]);
        hash.AppendData(bytes);
        hash.GetHashAndReset(digest);
        return Bits128.Read(digest);
    }

    private static ReadOnlySpan<byte> Encode(ImmutableArray<AcceptorId> voters) => new Batch { Seal = voters }.Encoded.Span;
}
