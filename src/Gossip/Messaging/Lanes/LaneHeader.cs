using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The header of each packet on a lane, which is an ordered, acknowledged sequence of frames from one node to another. The header gives the packet's position
/// in its lane, and acknowledges the lane in the opposite direction. The packet's messages and answers follow the header.
/// </summary>
internal struct LaneHeader
{
    /// <summary>The largest size of the header including its field key and length, in bytes.</summary>
    public const int MaxSize = 160;

    // Fields 1 and 2 hold the target, as in all messages, so that a relay finds it.
    private const int TargetField = 1;
    private const int GenerationField = 2;
    private const int LaneField = 4;
    private const int NumberField = 5;
    private const int StampField = 6;
    private const int FirstCallField = 7;
    private const int CreatedField = 8;
    private const int SkippedField = 9;
    private const int IsEstablishedField = 10;
    private const int IsAckRequestedField = 11;

    // Field 12 is unused, because a relay would read it as part of a DeliveryAddress.
    private const int AckedLaneField = 13;
    private const int AckedField = 14;
    private const int HighestStampField = 15;
    private const int FinishedField = 16;
    private const int WindowField = 17;
    private const int IsRefusalField = 18;
    private const int ProbeField = 19;
    private const int ReadsBundlesField = 20;

    /// <summary>The number of the lane. A node gives each new lane a higher number, and a lane with a higher number replaces the previous lane.</summary>
    public ulong Lane;

    /// <summary>The number of the frame in the lane, starting at 1. A packet that has no frame, such as a pure acknowledgement, uses 0.</summary>
    public ulong Number;

    /// <summary>The number of the transmission. A frame that is sent again has the same <see cref="Number"/> but a new stamp.</summary>
    public ulong Stamp;

    /// <summary>The sequence number of the first message or request in the frame. The rest are numbered consecutively.</summary>
    public ulong FirstCall;

    /// <summary>The creation time, in UTC ticks, of the messages that do not carry their own.</summary>
    public ulong Created;

    /// <summary>The number of messages that were removed from the frame because their sender stopped waiting for them.</summary>
    public int Skipped;

    /// <summary>Whether the receiver has acknowledged a frame of this lane before.</summary>
    public bool IsEstablished;

    /// <summary>Whether the sender wants an acknowledgement at once.</summary>
    public bool IsAckRequested;

    /// <summary>The number of the lane in the opposite direction, which this packet acknowledges. The properties below describe that lane.</summary>
    public ulong AckedLane;

    /// <summary>The frame number up to which all frames have arrived. If <see cref="IsRefusal"/> is set, this is the number of the refused frame.</summary>
    public ulong Acked;

    /// <summary>The highest stamp that arrived.</summary>
    public ulong HighestStamp;

    /// <summary>The number of reliable messages that the receiver has finished with, whatever their outcome.</summary>
    public ulong Finished;

    /// <summary>
    /// The flow-control window: the number of messages that the sender may send beyond <see cref="Finished"/>. A value of 0 means
    /// <see cref="SendWindow.MinSize"/>.
    /// </summary>
    public int Window;

    /// <summary>Whether the packet's sender refuses <see cref="AckedLane"/>, because it has forgotten that lane or has restarted.</summary>
    public bool IsRefusal;

    /// <summary>Whether the sender reads bundles. An Orleans client says so, because its first request can arrive before its features.</summary>
    public bool ReadsBundles;

    private NodeId _target;
    private ulong _generation;
    private int _probe;

    /// <summary>The step of a packet that only tests a path.</summary>
    public PathProbe Probe
    {
        readonly get => (PathProbe)_probe;
        init => _probe = (int)value;
    }

    /// <summary>The id and generation of the node that the packet is for.</summary>
    public NodeInstance Target
    {
        readonly get => new(_target, _generation);
        init => (_target, _generation) = (value.Id, value.Generation);
    }

    /// <summary>
    /// Whether the packet only refuses one that was for another node or generation. It belongs to no lane of its sender, so its <see cref="Lane"/> means
    /// nothing. A receiver that took that number for the sender's lane would ignore the sender's real lanes, if their numbers are lower.
    /// </summary>
    public readonly bool RefusesTarget => IsRefusal && Stamp == 0 && !IsAckRequested;

    public static bool TryRead(ReadOnlySpan<byte> source, out LaneHeader header)
    {
        header = default;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            header.ReadField(ref reader);
        }

        return !reader.Malformed && header.Lane != 0 && header.Created <= (ulong)DateTime.MaxValue.Ticks;
    }

    public readonly void Write(ref WireWriter writer)
    {
        var mark = writer.Begin((int)MessageKind.Lane);
        writer.Id(TargetField, _target);
        writer.Number(GenerationField, _generation);
        writer.Number(LaneField, Lane);
        writer.Number(NumberField, Number);
        writer.Number(StampField, Stamp);
        writer.Number(FirstCallField, FirstCall);
        if (Created != 0)
        {
            writer.Fixed64(CreatedField, Created);
        }

        writer.Number(SkippedField, Skipped);
        writer.Flag(IsEstablishedField, IsEstablished);
        writer.Flag(IsAckRequestedField, IsAckRequested);
        writer.Number(AckedLaneField, AckedLane);
        writer.Number(AckedField, Acked);
        writer.Number(HighestStampField, HighestStamp);
        writer.Number(FinishedField, Finished);
        writer.Number(WindowField, Window);
        writer.Flag(IsRefusalField, IsRefusal);
        writer.Number(ProbeField, _probe);
        writer.Flag(ReadsBundlesField, ReadsBundles);
        writer.End(mark);
    }

    private void ReadField(ref WireReader reader)
    {
        switch (reader.Field)
        {
            case TargetField:
                reader.Read(ref _target);
                break;
            case GenerationField:
                reader.Read(ref _generation);
                break;
            case LaneField:
                reader.Read(ref Lane);
                break;
            case NumberField:
                reader.Read(ref Number);
                break;
            case StampField:
                reader.Read(ref Stamp);
                break;
            case FirstCallField:
                reader.Read(ref FirstCall);
                break;
            case CreatedField:
                reader.Read(ref Created);
                break;
            case SkippedField:
                reader.Read(ref Skipped);
                break;
            case IsEstablishedField:
                reader.Read(ref IsEstablished);
                break;
            case IsAckRequestedField:
                reader.Read(ref IsAckRequested);
                break;
            case AckedLaneField:
                reader.Read(ref AckedLane);
                break;
            case AckedField:
                reader.Read(ref Acked);
                break;
            case HighestStampField:
                reader.Read(ref HighestStamp);
                break;
            case FinishedField:
                reader.Read(ref Finished);
                break;
            case WindowField:
                reader.Read(ref Window);
                break;
            case IsRefusalField:
                reader.Read(ref IsRefusal);
                break;
            case ProbeField:
                reader.Read(ref _probe);
                break;
            case ReadsBundlesField:
                reader.Read(ref ReadsBundles);
                break;
            default:
                break;
        }
    }
}
