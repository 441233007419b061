using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The header of each packet on a lane, which is an ordered, acknowledged sequence of frames from one node to another. The header gives the packet's position
/// in its lane, and acknowledges the lane in the opposite direction. The packet's messages and answers follow the header.
/// </summary>
[WireMessage(IsDescribed = true)]
internal partial struct LaneHeader
{
    /// <summary>The largest size of the header including its field key and length, in bytes.</summary>
    public const int MaxSize = 160;

    // Fields 1 and 2 hold the target, as in all messages, so that a relay finds it.
    // Field 12 is unused, because a relay would read it as part of a DeliveryAddress.

    /// <summary>The id and generation of the node that the packet is for.</summary>
    [Field(1, Generation = 2)]
    public NodeInstance Target { get; init; }

    /// <summary>The number of the lane. A node gives each new lane a higher number, and a lane with a higher number replaces the previous lane.</summary>
    [Field(4, IsRequired = true)]
    public ulong Lane { get; set; }

    /// <summary>The number of the frame in the lane, starting at 1. A packet that has no frame, such as a pure acknowledgement, uses 0.</summary>
    [Field(5)]
    public ulong Number { get; set; }

    /// <summary>The number of the transmission. A frame that is sent again has the same <see cref="Number"/> but a new stamp.</summary>
    [Field(6)]
    public ulong Stamp { get; set; }

    /// <summary>The sequence number of the first message or request in the frame. The rest are numbered consecutively.</summary>
    [Field(7)]
    public ulong FirstCall { get; set; }

    /// <summary>The creation time, in UTC ticks, of the messages that do not carry their own.</summary>
    [Field(8, IsFixed = true, IsOptional = true)]
    public ulong Created { get; set; }

    /// <summary>The number of messages that were removed from the frame because their sender stopped waiting for them.</summary>
    [Field(9)]
    public int Skipped { get; set; }

    /// <summary>Whether the receiver has acknowledged a frame of this lane before.</summary>
    [Field(10)]
    public bool IsEstablished { get; set; }

    /// <summary>Whether the sender wants an acknowledgement at once.</summary>
    [Field(11)]
    public bool IsAckRequested { get; set; }

    /// <summary>The number of the lane in the opposite direction, which this packet acknowledges. The properties below describe that lane.</summary>
    [Field(13)]
    public ulong AckedLane { get; set; }

    /// <summary>The frame number up to which all frames have arrived. If <see cref="IsRefusal"/> is set, this is the number of the refused frame.</summary>
    [Field(14)]
    public ulong Acked { get; set; }

    /// <summary>The highest stamp that arrived.</summary>
    [Field(15)]
    public ulong HighestStamp { get; set; }

    /// <summary>The number of reliable messages that the receiver has finished with, whatever their outcome.</summary>
    [Field(16)]
    public ulong Finished { get; set; }

    /// <summary>
    /// The flow-control window: the number of messages that the sender may send beyond <see cref="Finished"/>. A value of 0 means
    /// <see cref="SendWindow.MinSize"/>.
    /// </summary>
    [Field(17)]
    public int Window { get; set; }

    /// <summary>Whether the packet's sender refuses <see cref="AckedLane"/>, because it has forgotten that lane or has restarted.</summary>
    [Field(18)]
    public bool IsRefusal { get; set; }

    /// <summary>Whether the sender has <see cref="FlowLimits.LetsMessagesWait"/>, and wants the same for its own calls.</summary>
    [Field(21)]
    public bool LetsMessagesWait { get; set; }

    /// <summary>The step of a packet that only tests a path.</summary>
    [Field(19)]
    public PathProbe Probe { get; init; }

    /// <summary>
    /// Whether the packet only refuses one that was for another node or generation. It belongs to no lane of its sender, so its <see cref="Lane"/> means
    /// nothing. A receiver that took that number for the sender's lane would ignore the sender's real lanes, if their numbers are lower.
    /// </summary>
    public readonly bool RefusesTarget => IsRefusal && Stamp == 0 && !IsAckRequested;

    public readonly void Write(ref WireWriter writer) => Write(ref writer, (int)MessageKind.Lane, this);

    private readonly bool IsWellFormed() => Created <= (ulong)DateTime.MaxValue.Ticks;
}
