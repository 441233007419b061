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
/// The receiving side of a lane, which is an ordered, acknowledged sequence of frames from one node to another. Accepts each frame once and in order. Uses no
/// sockets, clocks or tasks. Not thread-safe.
/// </summary>
internal sealed class IncomingLane
{
    /// <summary>The number of the lane; 0 before its first packet.</summary>
    public ulong Id { get; private set; }

    /// <summary>The frame number up to which all frames have arrived.</summary>
    public ulong ReceivedUpTo { get; private set; }

    /// <summary>The highest stamp (transmission number) that arrived.</summary>
    public ulong HighestStamp { get; private set; }

    /// <summary>
    /// The number of reliable messages from this lane that this node has finished with, whatever their outcome. The sender uses it for flow control.
    /// </summary>
    public ulong Finished { get; private set; }

    public LaneArrival Accept(in LaneHeader header)
    {
        if (header.Lane < Id || (header.Lane > Id && header.IsEstablished))
        {
            return LaneArrival.UnknownLane;
        }

        if (header.Lane > Id)
        {
            (Id, ReceivedUpTo, HighestStamp, Finished) = (header.Lane, 0, 0, 0);
        }

        HighestStamp = Math.Max(HighestStamp, header.Stamp);
        if (header.Number == 0)
        {
            return LaneArrival.NoFrame;
        }

        if (header.Number != ReceivedUpTo + 1)
        {
            return header.Number <= ReceivedUpTo ? LaneArrival.Duplicate : LaneArrival.OutOfOrder;
        }

        ReceivedUpTo++;
        return LaneArrival.Next;
    }

    public void Finish(ulong messages = 1) => Finished += messages;
}
