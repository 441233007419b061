using System.Buffers;
using Gossip.Codecs;
using Gossip.Wire;
using Reader = MessagePack.MessagePackReader;
using TokenType = MessagePack.MessagePackType;
using Writer = MessagePack.MessagePackWriter;

namespace Gossip.Coordination;

/// <summary>Bytes that both forms of a value have, with their position in the form that is stored whole, and in the other.</summary>
internal readonly record struct SharedText(int InFirst, int InSecond, int Length);

/// <summary>
/// Deduplicates the two forms of a <see cref="StoredBundle"/>. The first form is stored whole. The second is stored as pieces: literal bytes, and references to
/// the texts and byte arrays of the first.
/// </summary>
internal static class SharedTexts
{
    /// <summary>The field of a bundle that holds the pieces.</summary>
    private const int Field = 22;

    /// <summary>A shorter text takes no more room than a reference to it, and could be found by chance.</summary>
    private const int MinLength = 16;

    /// <summary>The number of failed searches after which matching stops. Each one scans the rest of Orleans' form.</summary>
    private const int MaxMisses = 32;

    private const int MaxFraming = 8;

    /// <summary>Finds the texts that both forms contain in the same order. In the result, MessagePack is the first form.</summary>
    public static List<SharedText> Find(PayloadBundle bundle)
    {
        List<SharedText> found = [];
        var searchFrom = 0;
        var misses = 0;
        foreach (var (start, length) in FindLongValues(bundle.Common.Encoded))
        {
            var distance = bundle.Orleans.Span[searchFrom..].IndexOf(bundle.Common.Encoded.Span.Slice(start, length));
            if (distance >= 0)
            {
                found.Add(new(start, searchFrom + distance, length));
                searchFrom += distance + length;
            }
            else
            {
                misses++;
            }

            if (misses == MaxMisses)
            {
                break;
            }
        }

        return found;
    }

    /// <summary>Encodes the second form as pieces, in a field to append to the encoded bundle.</summary>
    public static byte[] Write(ReadOnlySpan<byte> second, List<SharedText> texts)
    {
        var pieces = new ArrayBufferWriter<byte>();
        var writer = new Writer(pieces);
        SharedText last = default;
        foreach (var text in texts)
        {
            writer.Write(second[(last.InSecond + last.Length)..text.InSecond]);
            writer.Write(text.InFirst - (last.InFirst + last.Length));
            writer.Write(text.Length);
            last = text;
        }

        writer.Write(second[(last.InSecond + last.Length)..]);
        writer.Flush();
        var field = new WireWriter(new byte[pieces.WrittenCount + MaxFraming]);
        field.Bytes(Field, pieces.WrittenSpan);
        return field.Written.ToArray();
    }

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

    private static List<(int Start, int Length)> FindLongValues(ReadOnlyMemory<byte> common)
    {
        List<(int Start, int Length)> values = [];
        var reader = new Reader(common);
        AddLongValues(ref reader, values, MessagePackWriter.DefaultMaxDepth);
        return values;
    }

    private static void AddLongValues(ref Reader reader, List<(int Start, int Length)> values, int depth)
    {
        var type = reader.NextMessagePackType;
        if (type is TokenType.String or TokenType.Binary)
        {
            var length = (int)(type == TokenType.String ? reader.ReadStringSequence() : reader.ReadBytes())!.Value.Length;
            if (length >= MinLength)
            {
                values.Add(((int)reader.Consumed - length, length));
            }
        }
        else if (type is TokenType.Array or TokenType.Map)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(depth); // the bundle can come from another node
            for (var left = type == TokenType.Map ? reader.ReadMapHeader() : reader.ReadArrayHeader(); left > 0; left--)
            {
                if (type == TokenType.Map)
                {
                    SkipKey(ref reader, values, depth - 1);
                }

                AddLongValues(ref reader, values, depth - 1);
            }
        }
        else
        {
            reader.Skip();
        }
    }

    /// <summary>Most keys are the names of members, which Orleans' form lacks.</summary>
    private static void SkipKey(ref Reader reader, List<(int Start, int Length)> values, int depth)
    {
        var known = values.Count;
        AddLongValues(ref reader, values, depth);
        values.RemoveRange(known, values.Count - known);
    }
}
