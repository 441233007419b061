using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>Identifies a stream on its connection. Each side numbers the streams that it opens.</summary>
/// <param name="Number">The number that the opening side gave the stream; never 0.</param>
/// <param name="IsLocallyOpened">Whether this side opened the stream.</param>
internal readonly record struct StreamKey(ulong Number, bool IsLocallyOpened);

/// <summary>A frame of an open stream. It carries data, grants flow-control credit, ends one direction, or aborts the stream.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct StreamFrame
{
    private const int PayloadField = 4;
    private const int ReasonField = 5;
    private const int TextField = 6;

    /// <summary>The stream, as the receiver of the frame identifies it.</summary>
    public StreamKey Key => new(Number, !IsFromOpener);

    /// <summary>
    /// In a data frame, the offset of the first byte. In a credit frame, the offset up to which the frame's receiver may send. In an end frame, the
    /// total number of bytes sent.
    /// </summary>
    [Field(3)]
    public long Offset { get; init; }

    [Field(PayloadField, Max = StreamPacket.MaxPayload, IsOptional = true, SkipsOtherTypes = true)]
    public ReadOnlySpan<byte> Payload { get; init; }

    /// <summary>The reason for an early end; null for a normal end.</summary>
    public StreamTermination? Ending => Reason == 0 ? null : StreamTermination.FromWire(Reason, Text);

    [Field(1, IsRequired = true)]
    private ulong Number { get; init; }

    [Field(2)]
    private bool IsFromOpener { get; init; }

    [Field(ReasonField)]
    private int Reason { get; init; }

    [Field(TextField, Max = MessageLimits.MaxErrorBytes, IsOptional = true, SkipsOtherTypes = true)]
    private ReadOnlySpan<byte> Text { get; init; }

    /// <summary>Writes all fields except the payload.</summary>
    public static void Write(ref WireWriter writer, StreamKey key, long offset, in StreamTermination? ending)
    {
        Write(ref writer, new StreamFrame { Number = key.Number, IsFromOpener = key.IsLocallyOpened, Offset = offset });
        if (ending is { } end)
        {
            writer.Number(ReasonField, (int)end.Reason);
            writer.Text(TextField, end.Text);
        }
    }

    /// <summary>Writes the payload's field key (field number and wire type) and its length.</summary>
    public static void WritePayloadPrefix(ref WireWriter writer, int length)
    {
        writer.Key(PayloadField, WireType.Bytes);
        writer.Varint((ulong)length);
    }
}
