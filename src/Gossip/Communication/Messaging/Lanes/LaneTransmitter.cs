using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>One transmission on a lane. Its bytes are valid until the host calls <see cref="LaneFrame.EndSending"/> or takes another packet.</summary>
internal readonly record struct LanePacket(ReadOnlyMemory<byte> Bytes, LaneFrame? Frame, ulong Stamp);

/// <summary>Decides when the host of a <see cref="LaneEngine"/> must send, and makes the packets. Not thread-safe.</summary>
internal sealed class LaneTransmitter(
    LaneContext context,
    NodeInstance target,
    OutgoingLane outgoing,
    IncomingLane incoming,
    AnswerBatch answers,
    LaneBackoff backoff,
    AckRequests ackRequests,
    StallDetector stall,
    LaneOutbox outbox)
{
    private readonly byte[] _headers = new byte[LaneFrame.HeaderRoom];
    private bool _isClosed;

    /// <summary>Whether the host was asked to send, and has not finished.</summary>
    public bool IsTransmitting { get; private set; }

    public void Close() => _isClosed = true;

    /// <summary>Asks the host to send, unless it is already doing so or there is nothing to send.</summary>
    public void Request(LaneUrgency urgency, Instant now)
    {
        if (!IsTransmitting && HasWork(now))
        {
            IsTransmitting = true;
            outbox.Effects.Transmit = urgency;
        }
    }

    /// <summary>Takes the next packet to send. If it has a frame, call <see cref="LaneFrame.EndSending"/> afterwards.</summary>
    public bool TryTakePacket(in PacketHeader header, Instant now, out LanePacket packet)
    {
        packet = default;
        if (_isClosed)
        {
            return false;
        }

        answers.Flush();
        var frame = now >= backoff.ResumeAt ? outgoing.Next() : null;
        if (frame is null && !incoming.MustAcknowledge && !ackRequests.MustAsk)
        {
            return false;
        }

        var stamp = frame?.Stamp ?? outgoing.NextStamp();
        var headers = WriteHeaders(_headers, header, frame, stamp, ackRequests.MustAsk);
        packet = new LanePacket(frame?.Pack(headers.Span) ?? headers, frame, stamp);
        if (frame?.Attempts > 1)
        {
            context.Counters.Retries.Add();
        }

        if (frame is not null || ackRequests.MustAsk)
        {
            stall.OnSent(stamp, now);
        }

        incoming.OnAcknowledgementSent();
        ackRequests.OnPacketSent(frame is not null, now);
        return true;
    }

    /// <summary>Writes a probe. It has no frame and no stamp (transmission number), so it may fail, or overtake frames, without any effect.</summary>
    public byte[] WriteProbe(in PacketHeader header, PathProbe probe, bool isAckRequested) =>
        WriteHeaders(new byte[LaneFrame.HeaderRoom], header, frame: null, stamp: 0, isAckRequested, probe).ToArray();

    /// <summary>Returns true when the host must take more packets. Otherwise the engine asks again when it has some.</summary>
    public bool End(Instant now) => IsTransmitting = HasWork(now);

    private bool HasWork(Instant now)
    {
        if (_isClosed)
        {
            return false;
        }

        var hasControlWork = incoming.MustAcknowledge || ackRequests.MustAsk || answers.HasDueReceipts;
        return hasControlWork || (now >= backoff.ResumeAt && outgoing.HasNext);
    }

    private ReadOnlyMemory<byte> WriteHeaders(
        byte[] buffer, in PacketHeader header, LaneFrame? frame, ulong stamp, bool isAckRequested, PathProbe probe = PathProbe.None)
    {
        header.Write(buffer);
        var writer = new WireWriter(buffer.AsSpan(PacketHeader.Size));
        var lane = incoming.Acknowledgement with
        {
            Target = target,
            Lane = outgoing.Id,
            Number = frame?.Number ?? 0,
            Stamp = stamp,
            FirstCall = frame?.FirstCall ?? 0,
            Created = frame?.Created ?? 0,
            Skipped = frame?.Skipped ?? 0,
            IsEstablished = outgoing.IsEstablished,
            IsAckRequested = isAckRequested,
            Probe = probe,
            LetsMessagesWait = context.Limits.LetsMessagesWait,
            Window = context.Limits.Window > SendWindow.MinSize ? context.Limits.Window : 0,
        };
        lane.Write(ref writer);
        return buffer.AsMemory(0, PacketHeader.Size + writer.Position);
    }
}
