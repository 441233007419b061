using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The first fields of a message: the target's id and generation, and the sequence number that pairs the message with its answer. A reliable message in the
/// format of version 0.1 also says how far it is ahead of the oldest message that still awaits its answer. These fields are written separately from the body,
/// so that one encoded body serves all targets.
/// </summary>
[WireMessage(IsDescribed = true)]
internal partial struct DeliveryAddress(NodeInstance target, ulong sequence, ulong ahead = 0)
{
    /// <summary>The largest size of these fields, in bytes.</summary>
    public const int MaxSize = 48;

    private const int TargetField = 1;
    private const int GenerationField = 2;
    private const int SequenceField = 3;
    private const int AheadField = 12;

    private NodeId _id = target.Id;
    private ulong _generation = target.Generation;
    private ulong _sequence = sequence;
    private ulong _ahead = ahead;

    /// <summary>The recipient. Its id is empty in a broadcast, which is for all members.</summary>
    [Field(TargetField, Generation = GenerationField, IsOptional = true)]
    public readonly NodeInstance Target => new(_id, _generation);

    [Field(SequenceField)]
    public readonly ulong Sequence => _sequence;

    [Field(AheadField)]
    public readonly ulong Ahead => _ahead;

    /// <summary>
    /// The sequence number of the oldest reliable message to this target that still awaited its answer when this message was sent. At most
    /// <see cref="Sequence"/>.
    /// </summary>
    public readonly ulong Oldest => _ahead < _sequence ? _sequence - _ahead : 1;

    public readonly void Write(ref WireWriter writer)
    {
        if (!_id.IsNone)
        {
            writer.Id(TargetField, _id);
        }

        writer.Number(GenerationField, _generation);
        writer.Number(SequenceField, _sequence);
        writer.Number(AheadField, _ahead);
    }

    /// <summary>Reads the reader's current field if it belongs to the address. Returns false for any other field.</summary>
    public bool TryReadField(ref WireReader reader)
    {
        switch (reader.Field)
        {
            case TargetField:
                reader.Read(ref _id);
                return true;
            case GenerationField:
                reader.Read(ref _generation);
                return true;
            case SequenceField:
                reader.Read(ref _sequence);
                return true;
            case AheadField:
                reader.Read(ref _ahead);
                return true;
            default:
                return false;
        }
    }
}
