using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR;

internal enum FrameKind : byte
{
    /// <summary>Ends the snapshot of the connections that the sender had when the session began.</summary>
    Synced = 1,

    /// <summary>The id is a new connection. The names are its protocol and, if it has one, its user.</summary>
    Connect,
    Disconnect,

    /// <summary>The id is a connection, and the names are groups. For a connection of the receiver, it asks for that change.</summary>
    Join,
    Leave,

    /// <summary>A message for the connections, users or groups that the names list. For all connections, the one name is empty.</summary>
    ToAll,
    ToConnections,
    ToUsers,
    ToGroups,

    /// <summary>A message for the connection with the id, which answers it. The name is the id of the invocation.</summary>
    Invoke,

    /// <summary>The client's answer to <see cref="Invoke"/>, with the same id and name.</summary>
    Result,
}

/// <summary>A change of a hub's connections, or a message for its clients.</summary>
internal sealed record Frame(FrameKind Kind, string Hub, string Id, IReadOnlyList<string> Names)
{
    /// <summary>The connections that must not get the message.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>The message, once for each protocol that the recipients use.</summary>
    public IReadOnlyList<SerializedMessage> Message { get; init; } = [];

    /// <exception cref="ArgumentException">A text is not valid Unicode.</exception>
    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write((byte)Kind);
        writer.Write(Hub);
        writer.Write(Id);
        WriteList(Names, writer.Write);
        WriteList(Excluded, writer.Write);
        WriteList(Message, message =>
        {
            writer.Write(message.ProtocolName);
            writer.Write7BitEncodedInt(message.Serialized.Length);
            writer.Write(message.Serialized.Span);
        });
        return bytes.ToArray();

        void WriteList<T>(IReadOnlyList<T> items, Action<T> write)
        {
            writer.Write7BitEncodedInt(items.Count);
            foreach (var item in items)
            {
                write(item);
            }
        }
    }

    public static Frame Read(BinaryReader reader)
    {
        var frame = new Frame((FrameKind)reader.ReadByte(), reader.ReadString(), reader.ReadString(), ReadList(reader.ReadString))
        {
            Excluded = ReadList(reader.ReadString),
            Message = ReadList(() => new SerializedMessage(reader.ReadString(), reader.ReadBytes(ReadCount()))),
        };
        var needsNames = frame.Kind is not (FrameKind.Synced or FrameKind.Disconnect);
        if (!Enum.IsDefined(frame.Kind) || (needsNames && frame.Names.Count == 0))
        {
            throw new FormatException("The frame has an unknown kind, or lacks its names.");
        }

        return frame;

        int ReadCount()
        {
            var count = reader.Read7BitEncodedInt();
            var bytesLeft = reader.BaseStream.Length - reader.BaseStream.Position;
            return count >= 0 && count <= bytesLeft ? count : throw new EndOfStreamException();
        }

        T[] ReadList<T>(Func<T> read) => [.. Enumerable.Range(0, ReadCount()).Select(_ => read())];
    }
}
