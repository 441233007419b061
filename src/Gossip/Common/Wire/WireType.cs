namespace Gossip.Wire;

/// <summary>The encoding of a field's value. These are protobuf's wire types, so a <c>.proto</c> schema can describe the messages.</summary>
internal enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    Bytes = 2,
    Fixed32 = 5,
}
