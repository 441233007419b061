using Gossip.Primitives;

namespace Gossip.Wire;

/// <summary>
/// Reads and writes the fields that name a node. They are extensions, because the cache package compiles the reader and writer without these types.
/// </summary>
internal static class NodeFields
{
    public static void Read(this ref WireReader reader, ref NodeId value)
    {
        if (reader.Expect(reader.Type == WireType.Bytes && reader.Bytes.Length == NodeId.Size))
        {
            value = NodeId.Read(reader.Bytes);
        }
    }

    public static void Read(this ref WireReader reader, ref NodeInstance value)
    {
        if (reader.Expect(InstanceFields.TryRead(reader.Bytes, out var read)))
        {
            value = read.Instance;
        }
    }

    public static void Read(this ref WireReader reader, ref NodeEndpoint value)
    {
        NodeEndpoint read = default;
        if (reader.Expect(reader.Type == WireType.Bytes && EndpointFormat.TryRead(reader.Bytes, out read)))
        {
            value = read;
        }
    }

    public static void Id(this ref WireWriter writer, int field, NodeId value)
    {
        writer.Key(field, WireType.Bytes);
        writer.Varint(NodeId.Size);
        if (writer.Reserve(NodeId.Size, out var span))
        {
            value.Write(span);
        }
    }

    public static void Instance(this ref WireWriter writer, int field, NodeInstance value) => InstanceFields.Write(ref writer, field, new(value));

    public static void Endpoint(this ref WireWriter writer, int field, in NodeEndpoint value)
    {
        Span<byte> bytes = stackalloc byte[EndpointFormat.MaxSize];
        writer.Bytes(field, bytes[..EndpointFormat.Write(value, bytes)]);
    }
}

[WireMessage(IsDescribed = true)]
internal readonly partial record struct InstanceFields([Field(1, Generation = 2)] NodeInstance Instance);
