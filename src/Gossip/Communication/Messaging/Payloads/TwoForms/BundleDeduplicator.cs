using System.Buffers;
using Gossip.Wire;
using Reader = MessagePack.MessagePackReader;

namespace Gossip.Messaging;

/// <summary>
/// Deduplicates the two forms of a <see cref="StoredBundle"/>. The first form is stored whole. The second is stored as pieces: literal bytes, and references to
/// the texts and byte arrays of the first.
/// </summary>
internal static class BundleDeduplicator
{
    /// <summary>The field of a bundle that holds the pieces.</summary>
    private const int Field = 22;

    /// <summary>Puts the second form together. Null if the bundle has no pieces. Each byte of the first is used once, which bounds the result.</summary>
    public static byte[]? Read(ReadOnlySpan<byte> bundle, ReadOnlySpan<byte> first)
    {
        for (var fields = new WireReader(bundle); fields.Next();)
        {
            if (fields is { Field: Field, Type: WireType.Bytes })
            {
                return Join(new Reader(fields.Bytes.ToArray()), first);
            }
        }

        return null;
    }

    private static byte[] Join(Reader pieces, ReadOnlySpan<byte> first)
    {
        var second = new ArrayBufferWriter<byte>();
        while (true)
        {
            second.Write(pieces.ReadBytes().GetValueOrDefault().FirstSpan);
            if (pieces.End)
            {
                return second.WrittenSpan.ToArray();
            }

            first = first[pieces.ReadInt32()..];
            var length = pieces.ReadInt32();
            second.Write(first[..length]);
            first = first[length..];
        }
    }
}
