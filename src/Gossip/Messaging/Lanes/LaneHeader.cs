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

    private NodeId _target;
    private ulong _generation;
    private ulong _lane;
    private ulong _number;
    private ulong _stamp;
    private ulong _firstCall;
    private ulong _created;
    private int _skipped;
    private bool _isEstablished;
    private bool _isAckRequested;
    private ulong _ackedLane;
    private ulong _acked;
    private ulong _highestStamp;
    private ulong _finished;
    private int _window;
    private bool _isRefusal;

    /// <summary>The id and generation of the node that the packet is for.</summary>
    public NodeInstance Target
    {
        readonly get => new(_target, _generation);
        init => (_target, _generation) = (value.Id, value.Generation);
    }

    /// <summary>The number of the lane. A node gives each new lane a higher number, and a lane with a higher number replaces the previous lane.</summary>
    public ulong Lane { readonly get => _lane; init => _lane = value; }

    /// <summary>The number of the frame in the lane, starting at 1. A packet that has no frame, such as a pure acknowledgement, uses 0.</summary>
    public ulong Number { readonly get => _number; set => _number = value; }

    /// <summary>The number of the transmission. A frame that is sent again has the same <see cref="Number"/> but a new stamp.</summary>
    public ulong Stamp { readonly get => _stamp; set => _stamp = value; }

    /// <summary>The sequence number of the first message or request in the frame. The rest are numbered consecutively.</summary>
    public ulong FirstCall { readonly get => _firstCall; set => _firstCall = value; }

    /// <summary>The creation time, in UTC ticks, of the messages that do not carry their own.</summary>
    public ulong Created { readonly get => _created; set => _created = value; }

    /// <summary>The number of messages that were removed from the frame because their sender stopped waiting for them.</summary>
    public int Skipped { readonly get => _skipped; set => _skipped = value; }

    /// <summary>Whether the receiver has acknowledged a frame of this lane before.</summary>
    public bool IsEstablished { readonly get => _isEstablished; init => _isEstablished = value; }

    /// <summary>Whether the sender wants an acknowledgement at once.</summary>
    public bool IsAckRequested { readonly get => _isAckRequested; init => _isAckRequested = value; }

    /// <summary>The number of the lane in the opposite direction, which this packet acknowledges. The properties below describe that lane.</summary>
    public ulong AckedLane { readonly get => _ackedLane; init => _ackedLane = value; }

    /// <summary>The frame number up to which all frames have arrived. If <see cref="IsRefusal"/> is set, this is the number of the refused frame.</summary>
    public ulong Acked { readonly get => _acked; init => _acked = value; }

    /// <summary>The highest stamp that arrived.</summary>
    public ulong HighestStamp { readonly get => _highestStamp; init => _highestStamp = value; }

    /// <summary>The number of reliable messages that the receiver has finished with, whatever their outcome.</summary>
    public ulong Finished { readonly get => _finished; init => _finished = value; }

    /// <summary>
    /// The flow-control window: the number of messages that the sender may send beyond <see cref="Finished"/>. A value of 0 means
    /// <see cref="SendWindow.MinSize"/>.
    /// </summary>
    public int Window { readonly get => _window; init => _window = value; }

    /// <summary>Whether the packet's sender refuses <see cref="AckedLane"/>, because it has forgotten that lane or has restarted.</summary>
    public bool IsRefusal { readonly get => _isRefusal; init => _isRefusal = value; }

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

        return !reader.Malformed && header._lane != 0 && header._created <= (ulong)DateTime.MaxValue.Ticks;
    }

    public readonly void Write(ref WireWriter writer)
    {
        var mark = writer.Begin((int)MessageKind.Lane);
        writer.Id(TargetField, _target);
        writer.Number(GenerationField, _generation);
        writer.Number(LaneField, _lane);
        writer.Number(NumberField, _number);
        writer.Number(StampField, _stamp);
        writer.Number(FirstCallField, _firstCall);
        if (_created != 0)
        {
            writer.Fixed64(CreatedField, _created);
        }

        writer.Number(SkippedField, _skipped);
        writer.Flag(IsEstablishedField, _isEstablished);
        writer.Flag(IsAckRequestedField, _isAckRequested);
        writer.Number(AckedLaneField, _ackedLane);
        writer.Number(AckedField, _acked);
        writer.Number(HighestStampField, _highestStamp);
        writer.Number(FinishedField, _finished);
        writer.Number(WindowField, _window);
        writer.Flag(IsRefusalField, _isRefusal);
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
                reader.Read(ref _lane);
                break;
            case NumberField:
                reader.Read(ref _number);
                break;
            case StampField:
                reader.Read(ref _stamp);
                break;
            case FirstCallField:
                reader.Read(ref _firstCall);
                break;
            case CreatedField:
                reader.Read(ref _created);
                break;
            case SkippedField:
                reader.Read(ref _skipped);
                break;
            case IsEstablishedField:
                reader.Read(ref _isEstablished);
                break;
            case IsAckRequestedField:
                reader.Read(ref _isAckRequested);
                break;
            case AckedLaneField:
                reader.Read(ref _ackedLane);
                break;
            case AckedField:
                reader.Read(ref _acked);
                break;
            case HighestStampField:
                reader.Read(ref _highestStamp);
                break;
            case FinishedField:
                reader.Read(ref _finished);
                break;
            case WindowField:
                reader.Read(ref _window);
                break;
            case IsRefusalField:
                reader.Read(ref _isRefusal);
                break;
            default:
                break;
        }
    }
}
