using System.Buffers.Binary;

namespace Gossip.SignalR;

/// <summary>The frames of one request.</summary>
/// <param name="Session">Rises with each new session of the sender.</param>
/// <param name="Number">Counts the batches of the session from 0. The first is empty, because a receiver may take it twice.</param>
/// <param name="Frames">The frames.</param>
internal sealed record Batch(long Session, long Number, List<Frame> Frames)
{
    public const int MessageType = 121;

    /// <summary>Asks the receiver to change its connections' groups, and to wait for the others. Such a batch has <see cref="NoSession"/>.</summary>
    public const int GroupChangeType = 124;

    public const long NoSession = 0;

    private const int HeaderSize = 2 * sizeof(long);

    public static MessagePayload Encode(long session, long number, IReadOnlyCollection<byte[]> frames)
    {
        var bytes = new byte[HeaderSize + frames.Sum(static frame => frame.Length)];
        var position = HeaderSize;
        BinaryPrimitives.WriteInt64LittleEndian(bytes, session);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), number);
        foreach (var frame in frames)
        {
            frame.CopyTo(bytes, position);
            position += frame.Length;
        }

        return MessagePayload.FromBytes(bytes);
    }

    /// <exception cref="InvalidDataException">The bytes are no batch.</exception>
    public static Batch Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var reader = new BinaryReader(new ReadOnlyMemoryStream(bytes));
            var batch = new Batch(reader.ReadInt64(), reader.ReadInt64(), []);
            while (reader.BaseStream.Position < bytes.Length)
            {
                batch.Frames.Add(Frame.Read(reader));
            }

            return batch;
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"This is not a SignalR message. Another library may also use the message type {MessageType}.", e);
        }
    }
}

/// <summary>The one byte of the reply to a <see cref="Batch"/>.</summary>
internal enum BatchAck : byte
{
    /// <summary>The batch was applied. A reply says so by <see cref="Current"/> or <see cref="Outdated"/>.</summary>
    Applied = 1,

    /// <summary>The receiver does not see the sender as a member yet.</summary>
    NotYet,

    /// <summary>The receiver has dropped the sender's connections, and needs a new session.</summary>
    BeginAnew,

    /// <summary>Applied. The sender has all completed changes of the receiver's connections, and the next change will wait for the sender.</summary>
    Current,

    /// <summary>Applied. The sender may lack changes of the receiver's connections.</summary>
    Outdated,
}
