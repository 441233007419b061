using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The result of checking a received packet against the state of its lane (<see cref="IncomingLane"/>).</summary>
internal enum LaneArrival
{
    /// <summary>The packet carries the next frame in order, so its content is handled.</summary>
    Next,

    /// <summary>The packet carries no frame, only a header.</summary>
    NoFrame,

    /// <summary>The frame was already received.</summary>
    Duplicate,

    /// <summary>An earlier frame is missing. This frame is discarded, and the sender will send it again.</summary>
    OutOfOrder,

    /// <summary>The packet belongs to a lane that this node has forgotten, or that a newer lane has replaced.</summary>
    UnknownLane,
}

/// <summary>
/// The receiving side of a lane, which is an ordered, acknowledged sequence of frames from one node to another. Accepts each frame once and in order, and
/// decides when to acknowledge.
/// </summary>
internal sealed class IncomingLane(LaneOutbox outbox)
{
    /// <summary>The number of received bytes after which an acknowledgement is sent without delay, so that a fast sender never waits.</summary>
    private const int MaxUnacknowledgedBytes = 256 * 1024;

    /// <summary>
    /// The time for which an acknowledgement waits for an outgoing frame that can carry it. It is shorter than the time after which the other node asks for
    /// the acknowledgement.
    /// </summary>
    private static readonly TimeSpan AcknowledgementDelay = TimeSpan.FromMilliseconds(200);

    private ulong _id; // the number of the lane; 0 before its first packet
    private ulong _receivedUpTo;
    private ulong _highestStamp;
    private ulong _finished;
    private (ulong Lane, ulong Frame) _refused; // a lane that this node has forgotten and must refuse, or 0
    private int _unacknowledgedBytes;

    public bool MustAcknowledge { get; private set; }

    public Instant AcknowledgeAt { get; private set; } = Instant.Never;

    /// <summary>The fields of the next outgoing header that describe this lane.</summary>
    public LaneHeader Acknowledgement => _refused.Lane == 0
        ? new LaneHeader { AckedLane = _id, Acked = _receivedUpTo, HighestStamp = _highestStamp, Finished = _finished }
        : new LaneHeader { AckedLane = _refused.Lane, Acked = _refused.Frame, IsRefusal = true };

    public IncomingNumbers Numbers => new(_id, _receivedUpTo, _finished);

    public void Resume(IncomingNumbers numbers)
    {
        _id = numbers.Lane;
        _receivedUpTo = numbers.ReceivedUpTo;
        _finished = numbers.Finished;
    }

    /// <summary>Checks a packet that has <paramref name="size"/> bytes after its header.</summary>
    public LaneArrival Accept(in LaneHeader header, int size, Instant now)
    {
        if (header.Lane < _id || (header.Lane > _id && header.IsEstablished))
        {
            _refused = header.Lane > _id ? (header.Lane, header.Number) : default;
            MustAcknowledge |= _refused.Lane != 0;
            return LaneArrival.UnknownLane;
        }

        if (header.Lane > _id)
        {
            _id = header.Lane;
            _receivedUpTo = 0;
            _highestStamp = 0;
            _finished = 0;
        }

        var arrival = header.Number switch
        {
            0 => LaneArrival.NoFrame,
            var number when number == _receivedUpTo + 1 => LaneArrival.Next,
            var number when number <= _receivedUpTo => LaneArrival.Duplicate,
            _ => LaneArrival.OutOfOrder,
        };
        _highestStamp = Math.Max(_highestStamp, header.Stamp);
        _unacknowledgedBytes += size + LaneFrame.Overhead;
        MustAcknowledge |= header.IsAckRequested || arrival is LaneArrival.Duplicate or LaneArrival.OutOfOrder
            || _unacknowledgedBytes >= MaxUnacknowledgedBytes;
        if (arrival == LaneArrival.Next)
        {
            _receivedUpTo++;
            outbox.WakeBy(AcknowledgeAt = AcknowledgeAt == Instant.Never ? now + AcknowledgementDelay : AcknowledgeAt);
        }

        return arrival;
    }

    /// <summary>Counts reliable messages that this node has finished with, whatever their outcome. The sender uses the count for flow control.</summary>
    public void Finish(ulong messages) => _finished += messages;

    public void OnTimer(Instant now)
    {
        if (now >= AcknowledgeAt)
        {
            MustAcknowledge = true;
            AcknowledgeAt = Instant.Never;
        }
    }

    public void OnAcknowledgementSent() => (MustAcknowledge, _refused, _unacknowledgedBytes, AcknowledgeAt) = (false, default, 0, Instant.Never);
}
