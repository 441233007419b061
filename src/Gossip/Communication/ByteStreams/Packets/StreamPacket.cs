using System.Buffers;
using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>Writes stream packets. Each consists of the packet header and one message.</summary>
internal static class StreamPacket
{
    /// <summary>The maximum payload of one stream frame, in bytes. It is small, so that other frames on the connection are not delayed for long.</summary>
    public const int MaxPayload = 16 * 1024;

    /// <summary>The largest size of a frame's fields excluding the payload and the error text, in bytes.</summary>
    private const int MaxFieldsSize = 64;

    /// <summary>The size of a buffer that fits any packet of an open stream.</summary>
    public const int MaxSize = DataPacket.MaxFraming + MaxFieldsSize + MaxPayload;

    private const int MaxOpenFieldsSize = 64;

    public static byte[] WriteOpen(
        in PacketHeader header, in DeliveryAddress address, int type, int window, int compression, IReadOnlyDictionary<string, string>? headers)
    {
        var size = DataPacket.MaxFraming + DeliveryAddress.MaxSize + MaxOpenFieldsSize + MessageHeaders.SizeBound(headers);
        var packet = new byte[size];
        header.Write(packet);
        var writer = new WireWriter(packet.AsSpan(PacketHeader.Size));
        var open = new StreamOpen { Address = address, Type = type, Window = window, Compression = compression, Headers = new(headers) };
        StreamOpen.Write(ref writer, (int)MessageKind.StreamOpen, open);
        return packet[..(PacketHeader.Size + writer.Position)];
    }

    public static int WriteAnswer(
        Span<byte> packet, in PacketHeader header, in DeliveryAddress address, StreamOpenResult verdict, int window = 0, string? reason = null)
    {
        header.Write(packet);
        var writer = new WireWriter(packet[PacketHeader.Size..]);
        var mark = writer.Begin((int)MessageKind.StreamAnswer);
        StreamAnswer.Write(ref writer, address, verdict, window, reason);
        writer.End(mark);
        return PacketHeader.Size + writer.Position;
    }

    /// <summary>Writes a control frame, which grants flow-control credit, ends one direction, or aborts the stream.</summary>
    public static int WriteFrame(Span<byte> packet, in PacketHeader header, MessageKind kind, StreamKey key, long offset = 0, StreamTermination? ending = null)
    {
        header.Write(packet);
        var writer = new WireWriter(packet[PacketHeader.Size..]);
        var mark = writer.Begin((int)kind);
        StreamFrame.Write(ref writer, key, offset, ending);
        writer.End(mark);
        return PacketHeader.Size + writer.Position;
    }

    public static int WriteData(Span<byte> packet, in PacketHeader header, StreamKey key, long offset, in ReadOnlySequence<byte> payload)
    {
        // Compute the length up front, so that the payload does not have to be moved afterwards to make room for the length prefix.
        Span<byte> prefix = stackalloc byte[MaxFieldsSize];
        var prefixWriter = new WireWriter(prefix);
        StreamFrame.Write(ref prefixWriter, key, offset, ending: null);
        StreamFrame.WritePayloadPrefix(ref prefixWriter, (int)payload.Length);

        header.Write(packet);
        var writer = new WireWriter(packet[PacketHeader.Size..]);
        writer.Key((int)MessageKind.StreamData, WireType.Bytes);
        writer.Varint((ulong)(prefixWriter.Position + payload.Length));
        writer.Raw(prefixWriter.Written);
        foreach (var segment in payload)
        {
            writer.Raw(segment.Span);
        }

        return PacketHeader.Size + writer.Position;
    }
}
