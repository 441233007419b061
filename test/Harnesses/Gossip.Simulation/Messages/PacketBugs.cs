using Gossip.Messaging;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Simulation.Messages;

/// <summary>
/// An injected bug. It changes the packets that nodes write, as if the nodes had the bug. A check that does not find it proves nothing.
/// </summary>
internal abstract class PacketBug
{
    public static IReadOnlyDictionary<string, Func<PacketBug>> All { get; } = new Func<PacketBug>[]
    {
        () => new ForgottenFrames(),
        () => new HastyReceipts(),
        () => new LostGrants(),
        () => new SpoiledStreams(),
    }.ToDictionary(create => create().GetType().Name);

    /// <summary>Changes the packets in some frames.</summary>
    public ReadOnlyMemory<byte> Rewrite(ReadOnlyMemory<byte> frames)
    {
        using var written = new MemoryStream();
        for (var rest = frames.Span; !rest.IsEmpty;)
        {
            var packet = FrameFormat.TakeFirst(ref rest);
            var changed = PacketHeader.TryRead(packet, out var header) ? Rewrite(header, packet) : null;
            var frame = new byte[FrameFormat.LengthSize + (changed?.Length ?? packet.Length)];
            FrameFormat.Write(frame, new(changed is null ? packet : changed));
            written.Write(frame);
        }

        return written.ToArray();
    }

    /// <summary>Changes a packet. Returns null if the packet stays as it is.</summary>
    public byte[]? Rewrite(byte[] packet) => PacketHeader.TryRead(packet, out var header) ? Rewrite(header, packet) : null;

    /// <summary>Changes a packet. Returns null if the packet stays as it is.</summary>
    protected abstract byte[]? Rewrite(in PacketHeader header, ReadOnlySpan<byte> packet);
}

/// <summary>An injected bug in the lanes of messages. It changes the lane header of a packet, or appends messages.</summary>
internal abstract class LaneBug : PacketBug
{
    protected override byte[]? Rewrite(in PacketHeader header, ReadOnlySpan<byte> packet)
    {
        if (header.Kind != PacketKind.Data)
        {
            return null;
        }

        var body = packet[PacketHeader.Size..];
        var reader = new WireReader(body);
        if (!reader.Next() || reader.Field != (int)MessageKind.Lane || !LaneHeader.TryRead(reader.Bytes, out var lane))
        {
            return null;
        }

        var messages = body[reader.Position..].ToArray();
        var appended = Change(header.Sender, ref lane, messages);
        var changed = new byte[LaneFrame.HeaderRoom + messages.Length + appended.Length];
        header.Write(changed);
        var writer = new WireWriter(changed.AsSpan(PacketHeader.Size));
        lane.Write(ref writer);
        writer.Raw(messages);
        writer.Raw(appended);
        return changed[..(PacketHeader.Size + writer.Position)];
    }

    /// <summary>Changes the header, and returns the bytes to append to the messages.</summary>
    protected abstract byte[] Change(NodeInstance sender, ref LaneHeader lane, ReadOnlySpan<byte> messages);
}

/// <summary>
/// The last frame is never acknowledged. When it is sent again, it looks like the first one of another lane, as if its target had forgotten it.
/// </summary>
internal sealed class ForgottenFrames : LaneBug
{
    private readonly HashSet<(NodeInstance, NodeInstance, ulong, ulong)> _seen = [];

    protected override byte[] Change(NodeInstance sender, ref LaneHeader lane, ReadOnlySpan<byte> messages)
    {
        lane = lane with { Acked = Math.Max(lane.Acked, 1) - 1 };
        if (lane.Number != 0 && !_seen.Add((sender, lane.Target, lane.Lane, lane.Number)))
        {
            lane = lane with { Lane = lane.Lane + 1, Number = 1, IsEstablished = false };
        }

        return [];
    }
}

/// <summary>A message is acknowledged when it has arrived, and not when its handler has ended.</summary>
internal sealed class HastyReceipts : LaneBug
{
    private readonly Dictionary<(NodeInstance From, NodeInstance To), List<ulong>> _arrived = [];

    protected override byte[] Change(NodeInstance sender, ref LaneHeader lane, ReadOnlySpan<byte> messages)
    {
        var call = lane.FirstCall;
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            if (reader.Field is not ((int)MessageKind.Envelope or (int)MessageKind.Skipped))
            {
                continue;
            }

            if (Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, call++, lane.Created, out var envelope)
                && reader.Field == (int)MessageKind.Envelope
                && envelope.Mode == MessageMode.Reliable)
            {
                if (!_arrived.TryGetValue((sender, lane.Target), out var calls))
                {
                    _arrived[(sender, lane.Target)] = calls = [];
                }

                calls.Add(envelope.Address.Sequence);
            }
        }

        if (lane.Number == 0 || !_arrived.Remove((lane.Target, sender), out var hasty))
        {
            return [];
        }

        using var receipts = new MemoryStream();
        foreach (var number in hasty)
        {
            var receipt = new byte[AnswerFields.SizeBound(default)];
            receipts.Write(receipt.AsSpan(
                0,
                DataPacket.AppendAnswer(receipt, MessageKind.Receipt, new DeliveryAddress(default, number), new Answer(SendOutcome.Handled))));
        }

        return receipts.ToArray();
    }
}

/// <summary>A node never reports finished messages, so that their sender waits for space in the lane.</summary>
internal sealed class LostGrants : LaneBug
{
    protected override byte[] Change(NodeInstance sender, ref LaneHeader lane, ReadOnlySpan<byte> messages)
    {
        lane = lane with { Finished = 0 };
        return [];
    }
}

/// <summary>A byte of a stream changes on its way.</summary>
internal sealed class SpoiledStreams : PacketBug
{
    private const int Large = 1000; // so that the middle belongs to the users' data

    protected override byte[]? Rewrite(in PacketHeader header, ReadOnlySpan<byte> packet)
    {
        if (header.Kind != PacketKind.Stream || packet.Length < Large)
        {
            return null;
        }

        var changed = packet.ToArray();
        changed[changed.Length / 2] ^= 1;
        return changed;
    }
}
