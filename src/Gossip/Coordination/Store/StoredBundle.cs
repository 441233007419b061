using System.Buffers;
using System.Buffers.Binary;
using Gossip.Agreement;
using Gossip.Codecs;
using Gossip.Messaging;
using Code = MessagePack.MessagePackCode;
using Reader = MessagePack.MessagePackReader;
using TokenType = MessagePack.MessagePackType;
using Writer = MessagePack.MessagePackWriter;

namespace Gossip.Coordination;

/// <summary>
/// The stored form of a <see cref="PayloadBundle"/>: its MessagePack, whose first object begins with one more member, which earlier versions skip. That
/// member has the CRC-32C of the MessagePack, and then the rest of the bundle. So a program that edits the value leaves no outdated second form.
/// </summary>
internal static class StoredBundle
{
    /// <summary>The name <c>$orleans</c>, with a longer header than any writer chooses, so that no key of a user's dictionary equals it.</summary>
    private static readonly byte[] Key = [Code.Str8, 8, .. "$orleans"u8];

    /// <summary>Gets the value to store. One without an object keeps only its common form: earlier versions could not read anything else.</summary>
    public static MessagePayload Pack(PayloadBundle bundle)
    {
        var common = bundle.Common.Encoded;
        if (bundle.FirstObject is not { } position)
        {
            return bundle.Common;
        }

        byte[] rest = [0, 0, 0, 0, .. BundleFormat.Encode(bundle with { Common = new(PayloadKind.MessagePack, default), FirstObject = null }).Span];
        BinaryPrimitives.WriteUInt32LittleEndian(rest, Crc32C.Append(0, common.Span));
        var reader = new Reader(common[position..]);
        if (reader.NextMessagePackType != TokenType.Map || !reader.TryReadMapHeader(out var members))
        {
            return bundle.Common; // the position came from another node
        }

        var output = new ArrayBufferWriter<byte>(bundle.Size + (2 * BundleFormat.MaxFraming));
        var writer = new Writer(output);
        writer.WriteRaw(common.Span[..position]);
        writer.WriteMapHeader(members + 1);
        writer.WriteRaw(Key);
        writer.Write(rest);
        writer.WriteRaw(common.Span[(position + (int)reader.Consumed)..]);
        writer.Flush();
        return new(PayloadKind.MessagePack, output.WrittenMemory);
    }

    /// <summary>Gets a stored value as its readers see it. Anything but a whole bundle stays as it is.</summary>
    public static MessagePayload Open(PayloadKind kind, ReadOnlyMemory<byte> stored)
    {
        try
        {
            return kind == PayloadKind.MessagePack && stored.Span.IndexOf(Key) > 0 && Find(stored) is { } bundle ? new(bundle) : new(kind, stored);
        }
        catch (Exception e) when (e is MessagePack.MessagePackSerializationException or EndOfStreamException or OverflowException or ArgumentException)
        {
            return new(kind, stored); // its reader reports that it is no MessagePack
        }
    }

    /// <summary>Walks the tokens, because the bytes of the key can also be part of a text.</summary>
    private static PayloadBundle? Find(ReadOnlyMemory<byte> stored)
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
                return BinaryPrimitives.TryReadUInt32LittleEndian(rest.Span, out var checksum) && checksum == Crc32C.Append(0, common.WrittenSpan)
                    && BundleFormat.TryDecode(rest[sizeof(uint)..], out var bundle)
                    ? bundle with { Common = new(PayloadKind.MessagePack, common.WrittenMemory), FirstObject = position }
                    : null;
            }
        }

        return null;
    }
}
