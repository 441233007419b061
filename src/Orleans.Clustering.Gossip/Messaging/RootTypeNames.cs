using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Session;
using Orleans.Serialization.WireProtocol;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets a program read a value whose writer has its own copy of the type. A value with a base or an interface begins with the name of its type, for the
/// handlers of those. Orleans adds the assembly to that name, although the assembly is no part of a message's name. Thread-safe.
/// </summary>
internal sealed class RootTypeNames(SerializerSessionPool sessions)
{
    /// <summary>The tag, the version of the name's encoding, and the name's hash.</summary>
    private const int BytesBeforeName = 1 + 1 + sizeof(int);

    private readonly ConcurrentDictionary<Type, OwnName> _own = new();

    /// <summary>Replaces a name that differs from that of <paramref name="type"/> only in its assembly.</summary>
    public ReadOnlySpan<byte> WithOwnAssembly(ReadOnlySpan<byte> value, Type type)
    {
        if (value.IsEmpty || new Tag(value[0]) is not { WireType: WireType.TagDelimited, SchemaType: SchemaType.Encoded })
        {
            return value;
        }

        using var session = sessions.GetSession();
        var reader = Reader.Create(value[BytesBeforeName..], session);
        var length = (int)reader.ReadVarUInt32();
        var fromName = value[(BytesBeforeName + (int)reader.Position)..];
        var own = _own.GetOrAdd(type, static type => new(Encoding.UTF8.GetBytes($"{type.FullName},")));
        if (!fromName[..length].StartsWith(own.BeforeAssembly))
        {
            return value;
        }

        own.Encoded ??= Encode(type, session);
        return value[1..].StartsWith(own.Encoded) ? value : (byte[])[value[0], .. own.Encoded, .. fromName[length..]];
    }

    private static byte[] Encode(Type type, SerializerSession session)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(output, session);
        session.TypeCodec.WriteEncodedType(ref writer, type);
        writer.Commit();
        return output.WrittenSpan.ToArray();
    }

    private sealed record OwnName(byte[] BeforeAssembly)
    {
        public byte[]? Encoded { get; set; }
    }
}
