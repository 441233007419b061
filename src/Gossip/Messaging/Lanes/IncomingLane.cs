namespace Gossip.Messaging;

/// <summary>What to do with a packet of a lane.</summary>
internal enum LaneArrival
{
    /// <summary>It has the next frame. Its messages and answers are handled.</summary>
    Next,

    /// <summary>It has no frame.</summary>
    Nothing,

    /// <summary>Its frame arrived before.</summary>
    Duplicate,

    /// <summary>A frame before it is missing, so it will be sent again.</summary>
    Early,

    /// <summary>It belongs to a lane that this node has forgotten, or that was replaced.</summary>
    Foreign,
}

/// <summary>The receiving side of a lane: it accepts each frame once and in order. It uses no sockets, clocks or tasks. The owner must lock.</summary>
internal sealed class IncomingLane
{
    /// <summary>The number of the lane; 0 before its first packet.</summary>
    public ulong Id { get; private set; }

    /// <summary>The number up to which all frames have arrived.</summary>
    public ulong Complete { get; private set; }

    /// <summary>The highest stamp (transmission number) that arrived.</summary>
    public ulong Seen { get; private set; }

    /// <summary>The number of messages that are finished, whatever their outcome is.</summary>
    public ulong Finished { get; private set; }

    public LaneArrival Accept(in LaneHeader header)
    {
        if (header.Lane < Id || (header.Lane > Id && header.IsKnown))
        {
            return LaneArrival.Foreign;
        }

        if (header.Lane > Id)
        {
            (Id, Complete, Seen, Finished) = (header.Lane, 0, 0, 0);
        }

        Seen = Math.Max(Seen, header.Stamp);
        if (header.Number == 0)
        {
            return LaneArrival.Nothing;
        }

        if (header.Number != Complete + 1)
        {
            return header.Number <= Complete ? LaneArrival.Duplicate : LaneArrival.Early;
        }

        Complete++;
        return LaneArrival.Next;
    }

    public void Finish(ulong messages = 1) => Finished += messages;
}
