using Gossip.Primitives;

namespace Gossip.Wire;

/// <summary>Reads and writes the fields that name a node. They stand apart, because the cache's package compiles the reader and the writer too.</summary>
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
        var (id, generation) = (default(NodeId), 0UL);
        var inner = new WireReader(reader.Bytes);
        while (inner.Next())
        {
            switch (inner.Field)
            {
                case WireEncoding.InstanceIdField:
                    inner.Read(ref id);
                    break;
                case WireEncoding.InstanceGenerationField:
                    inner.Read(ref generation);
                    break;
            }
        }

        if (reader.Expect(!inner.Malformed))
        {
            value = new NodeInstance(id, generation);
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

    public static void Instance(this ref WireWriter writer, int field, NodeInstance value)
    {
        var mark = writer.Begin(field);
        writer.Id(WireEncoding.InstanceIdField, value.Id);
        writer.Number(WireEncoding.InstanceGenerationField, value.Generation);
        writer.End(mark);
    }

    public static void Endpoint(this ref WireWriter writer, int field, in NodeEndpoint value)
    {
        Span<byte> bytes = stackalloc byte[EndpointFormat.MaxSize];
        writer.Bytes(field, bytes[..EndpointFormat.Write(value, bytes)]);
    }
}
