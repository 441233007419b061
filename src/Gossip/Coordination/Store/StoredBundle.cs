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
/// Stores a <see cref="PayloadBundle"/>: a value in both MessagePack and Orleans' form. The stored bytes are the MessagePack, with an extra member at the
/// start of its first object. Earlier versions skip that member. It holds the CRC-32C of the MessagePack, and then the rest of the bundle. If a program edits
/// the MessagePack, the checksum differs, and readers ignore the outdated second form.
/// </summary>
/// <remarks>With <see cref="ValueForm.OrleansFirst"/>, that member follows Orleans' form, whose reader ignores further bytes.</remarks>
internal static class StoredBundle
{
    /// <summary>The name <c>$orleans</c>, with a longer header than any writer chooses, so that no key of a user's dictionary equals it.</summary>
    private static readonly byte[] Key = [Code.Str8, 8, .. "$orleans"u8];

    /// <summary>
    /// Gets the value to store. If the MessagePack comes first and has no object to hold the extra member, it is stored alone, so that earlier versions can
    /// read it.
    /// </summary>
    public static MessagePayload Pack(PayloadBundle bundle)
    {
        try
        {
            return bundle.Layout == ValueForm.OrleansFirst ? PackOrleansFirst(bundle) : PackCommonFirst(bundle);
        }
        catch (Exception e) when (IsMalformed(e))
        {
            return FormRule.SingleFormOf(bundle); // a bundle from another node can be malformed
        }
    }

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
            return bundle is null ? new(kind, stored) : new(bundle);
        }
        catch (Exception e) when (IsMalformed(e))
        {
            return new(kind, stored); // its reader reports the damage
        }
    }

    private static bool IsMalformed(Exception error) =>
        error is MessagePack.MessagePackSerializationException or EndOfStreamException or OverflowException or ArgumentException;

    /// <summary>Writes the checksum of the first form, and the rest of the bundle.</summary>
    private static byte[] WriteRest(PayloadBundle bundle, ReadOnlySpan<byte> first, ReadOnlySpan<byte> pieces)
    {
        var fields = bundle with { Common = new(PayloadKind.MessagePack, default), Orleans = pieces.IsEmpty ? bundle.Orleans : default, FirstObject = null };
        byte[] rest = [0, 0, 0, 0, .. BundleFormat.Encode(fields).Span, .. pieces];
        BinaryPrimitives.WriteUInt32LittleEndian(rest, Crc32C.Append(0, first));
        return rest;
    }

    private static PayloadBundle? ReadRest(ReadOnlyMemory<byte> rest, ReadOnlySpan<byte> first, out byte[]? second)
    {
        second = null;
        var fields = rest[sizeof(uint)..];
        if (BinaryPrimitives.ReadUInt32LittleEndian(rest.Span) != Crc32C.Append(0, first) || !BundleFormat.TryDecode(fields, out var bundle))
        {
            return null;
        }

        second = SharedTexts.Read(fields.Span, first);
        return bundle;
    }

    private static MessagePayload PackOrleansFirst(PayloadBundle bundle)
    {
        var texts = SharedTexts.Find(bundle).ConvertAll(static text => text with { InFirst = text.InSecond, InSecond = text.InFirst });
        var rest = WriteRest(bundle, bundle.Orleans.Span, SharedTexts.Write(bundle.Common.Encoded.Span, texts));
        var size = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(size, bundle.Orleans.Length);
        byte[] stored = [.. bundle.Orleans.Span, .. rest, .. size, .. Key];
        return new(PayloadKind.Orleans, stored);
    }

    private static PayloadBundle? OpenOrleansFirst(ReadOnlyMemory<byte> stored)
    {
        var size = BinaryPrimitives.ReadInt32LittleEndian(stored.Span[^sizeof(int)..]);
        var bundle = ReadRest(stored[size..^sizeof(int)], stored.Span[..size], out var common);
        return bundle is null || common is null
            ? null
            : bundle with { Common = new(PayloadKind.MessagePack, common), Orleans = stored[..size], Layout = ValueForm.OrleansFirst };
    }

    private static MessagePayload PackCommonFirst(PayloadBundle bundle)
    {
        var common = bundle.Common.Encoded;
        if (bundle.FirstObject is not { } position)
        {
            return bundle.Common;
        }

        var pieces = bundle.Layout == ValueForm.Shared ? SharedTexts.Write(bundle.Orleans.Span, SharedTexts.Find(bundle)) : [];
        var rest = WriteRest(bundle, common.Span, pieces);
        var reader = new Reader(common[position..]);
        if (reader.NextMessagePackType != TokenType.Map || !reader.TryReadMapHeader(out var members))
        {
            return bundle.Common; // a bundle from another node can have a wrong position
        }

        var output = new ArrayBufferWriter<byte>(common.Length + rest.Length + BundleFormat.MaxFraming);
        var writer = new Writer(output);
        writer.WriteRaw(common.Span[..position]);
        writer.WriteMapHeader(members + 1);
        writer.WriteRaw(Key);
        writer.Write(rest);
        writer.WriteRaw(common.Span[(position + (int)reader.Consumed)..]);
        writer.Flush();
        return new(PayloadKind.MessagePack, output.WrittenMemory);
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

                bundle = bundle with { Common = new(PayloadKind.MessagePack, common.WrittenMemory), FirstObject = position };
                return orleans is null ? bundle : bundle with { Orleans = orleans, Layout = ValueForm.Shared };
            }
        }

        return null;
    }
}
