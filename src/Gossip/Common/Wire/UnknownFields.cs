using System.Buffers;

namespace Gossip.Wire;

/// <summary>
/// Collects the message fields that this version of the library does not know. This lets an older node store and forward a value without losing data.
/// </summary>
internal struct UnknownFields
{
    private ArrayBufferWriter<byte>? _fields;

    /// <summary>The encoded fields, to be written after the known ones.</summary>
    public readonly ReadOnlyMemory<byte> Encoded => _fields?.WrittenSpan.ToArray();

    /// <summary>Adds the reader's current field.</summary>
    public void Add(in WireReader reader) => (_fields ??= new ArrayBufferWriter<byte>()).Write(reader.Encoded);
}
