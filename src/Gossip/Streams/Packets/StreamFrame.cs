using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Streams;

/// <summary>Identifies a stream on its connection. Each side numbers the streams that it opens.</summary>
/// <param name="Number">The number that the opening side gave the stream; never 0.</param>
/// <param name="IsLocallyOpened">Whether this side opened the stream.</param>
internal readonly record struct StreamKey(ulong Number, bool IsLocallyOpened);

/// <summary>A frame of an open stream. It carries data, grants flow-control credit, ends one direction, or aborts the stream.</summary>
internal ref struct StreamFrame
{
    private const int NumberField = 1;
    private const int OpenerField = 2;
    private const int OffsetField = 3;
    private const int PayloadField = 4;
    private const int ReasonField = 5;
    private const int TextField = 6;

    private ulong _number;
    private bool _fromOpener;
    private ulong _offset;
    private ReadOnlySpan<byte> _payload;
    private int _reason;
    private ReadOnlySpan<byte> _text;

    /// <summary>The stream, as the receiver of the frame identifies it.</summary>
    public readonly StreamKey Key => new(_number, !_fromOpener);

    /// <summary>
    /// In a data frame, the offset of the first byte. In a credit frame, the offset up to which the frame's receiver may send. In an end frame, the
    /// total number of bytes sent.
    /// </summary>
    public readonly long Offset => (long)_offset;

    public readonly ReadOnlySpan<byte> Payload => _payload;

    /// <summary>The reason for an early end; null for a normal end.</summary>
    public readonly StreamEnd? Ending => _reason == 0 ? null : StreamEnd.FromWire(_reason, _text);

    public static bool TryRead(ReadOnlySpan<byte> source, out StreamFrame frame)
    {
        frame = default;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case NumberField:
                    reader.Read(ref frame._number);
                    break;
                case OpenerField:
                    reader.Read(ref frame._fromOpener);
                    break;
                case OffsetField:
                    reader.Read(ref frame._offset);
                    break;
                case PayloadField when reader.Type == WireType.Bytes:
                    frame._payload = reader.Bytes;
                    break;
                case ReasonField:
                    reader.Read(ref frame._reason);
                    break;
                case TextField when reader.Type == WireType.Bytes:
                    frame._text = reader.Bytes;
                    break;
            }
        }

        return !reader.Malformed
            && frame._number != 0
            && frame._offset <= long.MaxValue
            && frame._payload.Length <= StreamPacket.MaxPayload
            && frame._text.Length <= MessageLimits.MaxErrorBytes;
    }

    /// <summary>Writes all fields except the payload.</summary>
    public static void Write(ref WireWriter writer, StreamKey key, long offset, in StreamEnd? ending)
    {
        writer.Number(NumberField, key.Number);
        writer.Flag(OpenerField, key.IsLocallyOpened);
        writer.Number(OffsetField, (ulong)offset);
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
