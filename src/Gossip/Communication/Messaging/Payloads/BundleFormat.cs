using System.Diagnostics.CodeAnalysis;
using Gossip.Codecs;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The wire format of a <see cref="PayloadBundle"/>. It travels as a payload with a codec number that no handler or middleware sees.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct BundleFormat
{
    public const PayloadKind Kind = (PayloadKind)7;

    /// <summary>The most bytes that the format adds to <see cref="PayloadBundle.Size"/>.</summary>
    public const int MaxFraming = 36;

    /// <summary>The most bytes of a <see cref="PayloadBundle.OwnName"/>. A longer name is left out.</summary>
    public const int MaxNameBytes = 256;

    [Field(1)]
    private PayloadKind Codec { get; init; }

    [Field(2, SkipsOtherTypes = true)]
    private ReadOnlySpan<byte> Common { get; init; }

    [Field(3, SkipsOtherTypes = true)]
    private ReadOnlySpan<byte> Orleans { get; init; }

    [Field(4, SkipsOtherTypes = true, Max = MessageTypeNames.MaxOfValue * sizeof(int))]
    private ReadOnlySpan<byte> Names { get; init; }

    [Field(6)]
    private bool WasOrleansOnly { get; init; }

    [Field(23, IsOptional = true, SkipsOtherTypes = true, Max = MaxNameBytes)]
    private ReadOnlySpan<byte> OwnName { get; init; }

    public static ReadOnlyMemory<byte> Encode(PayloadBundle bundle)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(bundle.Size + MaxFraming);
        var writer = new WireWriter(bytes);
        Write(ref writer, new BundleFormat
        {
            Codec = bundle.Common.Kind,
            Common = bundle.Common.Encoded.Span,
            Orleans = bundle.Orleans.Span,
            Names = bundle.Names.Span,
            OwnName = bundle.OwnName.Span,
            WasOrleansOnly = bundle.MayNeedOrleans,
        });
        return bytes.AsMemory(0, writer.Position);
    }

    /// <summary>Gets a payload as it travels.</summary>
    public static MessagePayload Close(in MessagePayload payload) => payload.Bundle is { } bundle ? payload.WithContent(new(Kind, Encode(bundle))) : payload;

    /// <summary>Gets the most bytes that a payload takes as it travels.</summary>
    public static int SizeOf(in MessagePayload payload) => payload.Bundle is { } bundle ? bundle.Size + MaxFraming : payload.Size;

    /// <summary>Gets a received payload as its readers see it. A malformed bundle stays as it is, so that each attempt to read it fails.</summary>
    public static MessagePayload Open(PayloadKind kind, ReadOnlyMemory<byte> encoded) =>
        kind == Kind && TryDecode(encoded, out var bundle) ? new(bundle) : new(kind, encoded);

    /// <summary>Gets the bytes of a received payload as its readers see them.</summary>
    public static ReadOnlySpan<byte> CommonOf(PayloadKind kind, ReadOnlySpan<byte> encoded) =>
        kind == Kind ? Open(kind, encoded.ToArray()).Encoded.Span : encoded;

    /// <summary>Gets the number of the name of the value's own type, or 0.</summary>
    public static int OwnNameOf(ReadOnlySpan<byte> encoded) => TryRead(encoded, out var read) ? TypeCheckingCodec.NameIn(read.Names) : 0;

    /// <summary>Parses untrusted input. The bundle refers to the source's memory.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> source, [NotNullWhen(true)] out PayloadBundle? bundle)
    {
        var isValid = TryRead(source.Span, out var read) && read.Codec is PayloadKind.MessagePack or PayloadKind.Json or PayloadKind.Orleans;
        bundle = !isValid ? null : new(new(read.Codec, Slice(read.Common)), Slice(read.Orleans), Slice(read.Names))
        {
            OwnName = Slice(read.OwnName),
            MayNeedOrleans = read.WasOrleansOnly,
            ReceivedBytes = source.Length,
        };
        return isValid;

        ReadOnlyMemory<byte> Slice(ReadOnlySpan<byte> part) => source.Span.Overlaps(part, out var offset) ? source.Slice(offset, part.Length) : default;
    }
}
