using System.Diagnostics.CodeAnalysis;
using Gossip.Codecs;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The wire format of a <see cref="PayloadBundle"/>. It travels as a payload with a codec number that no handler or middleware sees.</summary>
internal static class BundleFormat
{
    public const PayloadKind Kind = (PayloadKind)7;

    /// <summary>The most bytes that the format adds to <see cref="PayloadBundle.Size"/>.</summary>
    public const int MaxFraming = 32;

    private const int CodecField = 1;
    private const int CommonField = 2;
    private const int OrleansField = 3;
    private const int NamesField = 4;
    private const int FirstObjectField = 5;
    private const int WasOrleansOnlyField = 6;

    public static ReadOnlyMemory<byte> Encode(PayloadBundle bundle)
    {
        var bytes = new byte[bundle.Size + MaxFraming];
        var writer = new WireWriter(bytes);
        writer.Number(CodecField, (int)bundle.Common.Kind);
        writer.Bytes(CommonField, bundle.Common.Encoded.Span);
        writer.Bytes(OrleansField, bundle.Orleans.Span);
        writer.Bytes(NamesField, bundle.Names.Span);
        writer.Number(FirstObjectField, (bundle.FirstObject + 1) ?? 0);
        writer.Flag(WasOrleansOnlyField, bundle.WasOrleansOnly);
        return bytes.AsMemory(0, writer.Position);
    }

    /// <summary>Gets a received payload as its readers see it. A malformed bundle stays as it is, so that each attempt to read it fails.</summary>
    public static MessagePayload Open(PayloadKind kind, ReadOnlyMemory<byte> encoded) =>
        kind == Kind && TryRead(encoded, out var bundle) ? new(bundle) : new(kind, encoded);

    /// <summary>Gets the bytes of a received payload as its readers see them.</summary>
    public static ReadOnlySpan<byte> CommonOf(PayloadKind kind, ReadOnlySpan<byte> encoded) =>
        kind == Kind ? Open(kind, encoded.ToArray()).Encoded.Span : encoded;

    /// <summary>Parses untrusted input. The bundle refers to the source's memory.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, [NotNullWhen(true)] out PayloadBundle? bundle)
    {
        var (codec, firstObject, wasOrleansOnly) = (0, 0, false);
        ReadOnlyMemory<byte> common = default, orleans = default, names = default;
        var reader = new WireReader(source.Span);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case CodecField:
                    reader.Read(ref codec);
                    break;
                case CommonField:
                    common = Slice(reader.Bytes);
                    break;
                case OrleansField:
                    orleans = Slice(reader.Bytes);
                    break;
                case NamesField:
                    names = Slice(reader.Bytes);
                    break;
                case FirstObjectField:
                    reader.Read(ref firstObject);
                    break;
                case WasOrleansOnlyField:
                    reader.Read(ref wasOrleansOnly);
                    break;
            }
        }

        var isValid = !reader.Malformed && names.Length <= MessageTypeNames.MaxOfValue * sizeof(int)
            && (PayloadKind)codec is PayloadKind.MessagePack or PayloadKind.Json or PayloadKind.Orleans;
        bundle = !isValid ? null : new(new((PayloadKind)codec, common), orleans, names)
        {
            FirstObject = firstObject > 0 && firstObject <= common.Length ? firstObject - 1 : null,
            WasOrleansOnly = wasOrleansOnly,
            ReceivedBytes = source.Length,
        };
        return isValid;

        ReadOnlyMemory<byte> Slice(ReadOnlySpan<byte> part) => source.Span.Overlaps(part, out var offset) ? source.Slice(offset, part.Length) : default;
    }
}
