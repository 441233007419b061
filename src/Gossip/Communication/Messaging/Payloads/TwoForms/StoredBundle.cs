using System.Buffers;
using System.Buffers.Binary;
using Gossip.Codecs;
using Gossip.Primitives;
using Code = MessagePack.MessagePackCode;
using Reader = MessagePack.MessagePackReader;
using TokenType = MessagePack.MessagePackType;
using Writer = MessagePack.MessagePackWriter;

namespace Gossip.Messaging;

/// <summary>
/// Reads what versions 0.5 to 0.12 have stored in two forms. The bytes are the MessagePack, with an extra member at the start of its first object. That
/// member holds the CRC-32C of the MessagePack, and then the rest of the bundle. If a program has edited the MessagePack, the checksum differs, and the
/// outdated second form is ignored.
/// </summary>
/// <remarks>That member can also follow Orleans' form, whose reader ignores further bytes.</remarks>
internal static class StoredBundle
{
    /// <summary>The name <c>$orleans</c>, with a longer header than any writer chooses, so that no key of a user's dictionary equals it.</summary>
    private static readonly byte[] Key = [Code.Str8, 8, .. "$orleans"u8];

    /// <summary>Gets a stored value as its readers see it. Anything but a whole bundle stays as it is.</summary>
    public static MessagePayload Open(PayloadKind kind, ReadOnlyMemory<byte> stored)
    {
        try
        {
            var bundle = kind switch
            {
                PayloadKind.MessagePack when stored.Span.IndexOf(Key) > 0 => OpenCommonFirst(stored),
                PayloadKind.Orleans when stored.Span.EndsWith(Key) => OpenOrleansFirst(stored[..^Key.Length]),
                _ => null,
            };
            return bundle is null ? new(kind, stored) : new(bundle with { Stored = new(kind, stored) });
        }
        catch (Exception e) when (IsMalformed(e))
        {
            return new(kind, stored); // its reader reports the damage
        }
    }

    /// <summary>Gets what the store keeps of a payload. A copy of an entry keeps its bytes, and a message loses the names of its bases.</summary>
    public static MessagePayload Flatten(in MessagePayload payload) => payload.Bundle is { } bundle ? bundle.Stored ?? bundle.Common : payload;

    private static bool IsMalformed(Exception error) =>
        error is MessagePack.MessagePackSerializationException or EndOfStreamException or OverflowException or ArgumentException;

    private static PayloadBundle? ReadRest(ReadOnlyMemory<byte> rest, ReadOnlySpan<byte> first, out byte[]? second)
    {
        second = null;
        var fields = rest[sizeof(uint)..];
        if (BinaryPrimitives.ReadUInt32LittleEndian(rest.Span) != Crc32C.Append(0, first) || !BundleFormat.TryDecode(fields, out var bundle))
        {
            return null;
        }

        second = BundleDeduplicator.Read(fields.Span, first);
        return bundle;
    }

    private static PayloadBundle? OpenOrleansFirst(ReadOnlyMemory<byte> stored)
    {
        var size = BinaryPrimitives.ReadInt32LittleEndian(stored.Span[^sizeof(int)..]);
        var bundle = ReadRest(stored[size..^sizeof(int)], stored.Span[..size], out var common);
        return bundle is null || common is null
            ? null
            : bundle with { Common = new(PayloadKind.MessagePack, common), Orleans = stored[..size] };
    }

    /// <summary>Walks the tokens, because the bytes of the key can also be part of a text.</summary>
    private static PayloadBundle? OpenCommonFirst(ReadOnlyMemory<byte> stored)
    {
        for (var reader = new Reader(stored); !reader.End;)
        {
            var position = (int)reader.Consumed;
            if (reader.NextMessagePackType == TokenType.Array)
            {
                reader.ReadArrayHeader();
            }
            else if (reader.NextMessagePackType != TokenType.Map)
            {
                reader.Skip();
            }
            else if (reader.ReadMapHeader() is > 0 and var members && stored.Span[(int)reader.Consumed..].StartsWith(Key))
            {
                reader.Skip();
                var rest = reader.ReadBytes()?.First ?? default;
                var common = new ArrayBufferWriter<byte>(stored.Length - rest.Length);
                var writer = new Writer(common);
                writer.WriteRaw(stored.Span[..position]);
                writer.WriteMapHeader(members - 1);
                writer.WriteRaw(stored.Span[(int)reader.Consumed..]);
                writer.Flush();
                if (ReadRest(rest, common.WrittenSpan, out var orleans) is not { } bundle)
                {
                    return null;
                }

                bundle = bundle with { Common = new(PayloadKind.MessagePack, common.WrittenMemory) };
                return orleans is null ? bundle : bundle with { Orleans = orleans };
            }
        }

        return null;
    }
}
