using System.Buffers;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Messages and answers that travel together, in memory that is kept until the other node has them.</summary>
internal sealed class LaneFrame(int size)
{
    /// <summary>The room for the packet header and the lane's header, which are written anew for each transmission.</summary>
    public const int HeaderRoom = PacketHeader.Size + LaneHeader.MaxSize;

    /// <summary>The bytes that are charged for each frame on top of its content, so that byte limits also bound the number of small frames.</summary>
    public const int Overhead = 2048;

    /// <summary>The first byte of the key of a skipped message. The second byte is the same as for a message.</summary>
    private const byte SkippedKey = (((int)MessageKind.Skipped << WireWriter.WireTypeBits) & 0x7f) | (int)WireType.Bytes | 0x80;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(HeaderRoom + size);

    /// <summary>The number of the frame in its lane.</summary>
    public ulong Number { get; set; }

    /// <summary>The position behind the last message.</summary>
    public int End { get; private set; } = HeaderRoom;

    public int Size => End - HeaderRoom;

    /// <summary>The bytes that the frame counts towards the limit for sent, unacknowledged frames.</summary>
    public int Cost => Size + Overhead;

    /// <summary>The number of the first message or request.</summary>
    public ulong FirstCall { get; set; }

    /// <summary>The number of messages and requests.</summary>
    public int Calls { get; private set; }

    /// <summary>The number of messages among them.</summary>
    public int Messages { get; private set; }

    /// <summary>The number of messages that were removed when the frame was cleared.</summary>
    public int Skipped { get; private set; }

    /// <summary>Whether the frame contains answers, or cancels requests.</summary>
    public bool HasAnswers => AnswerSize > 0;

    /// <summary>The size of the answers and cancellations, in bytes.</summary>
    public int AnswerSize { get; private set; }

    /// <summary>The time at which the first message or request was added, in UTC ticks.</summary>
    public ulong Created { get; set; }

    /// <summary>The time at which the first message or request was added, on the lane's clock.</summary>
    public TimeSpan Opened { get; set; }

    /// <summary>The number of the latest transmission.</summary>
    public ulong Stamp { get; set; }

    public int Attempts { get; set; }

    /// <summary>The number of attempts that are known not to have reached the network.</summary>
    public int Failures { get; set; }

    /// <summary>Whether a thread is sending the frame, and so reads its memory.</summary>
    public bool IsSending { get; set; }

    /// <summary>Whether no attempt reached the network, so that the other node cannot know the frame.</summary>
    public bool IsUnseen => !IsSending && Failures >= Attempts;

    /// <summary>Whether the content was certainly not handled when the other node refuses a frame of this lane.</summary>
    /// <param name="firstRefused">The result of <see cref="OutgoingLane.FirstRefused"/>.</param>
    public bool IsUnhandled(ulong firstRefused) => IsUnseen || Number >= firstRefused;

    /// <summary>Whether the frame was released, because it was acknowledged or dropped.</summary>
    public bool IsOver { get; private set; }

    public Span<byte> Free => _buffer.AsSpan(End);

    /// <summary>Adds what was written to <see cref="Free"/>.</summary>
    public void Add(int size, MessageMode? call)
    {
        End += size;
        Calls += call is null ? 0 : 1;
        Messages += call == MessageMode.Reliable ? 1 : 0;
        AnswerSize += call is null ? size : 0;
    }

    /// <summary>Puts the headers before the messages, and returns the whole packet.</summary>
    public ReadOnlyMemory<byte> Pack(ReadOnlySpan<byte> headers)
    {
        var start = HeaderRoom - headers.Length;
        headers.CopyTo(_buffer.AsSpan(start));
        return _buffer.AsMemory(start, End - start);
    }

    /// <summary>Marks consecutive messages or a request as given up. They keep their numbers, and the receiver skips them.</summary>
    public void Skip(ulong call, int count = 1)
    {
        var position = HeaderRoom;
        for (var index = FirstCall; position < End && index < call + (ulong)count;)
        {
            var reader = new WireReader(_buffer.AsSpan(position, End - position));
            _ = reader.Next();
            if (reader.Field is (int)MessageKind.Envelope or (int)MessageKind.Skipped && index++ >= call)
            {
                _buffer[position] = SkippedKey; // one byte, so that a thread that sends the frame reads the old key or the new one
            }

            position += reader.Position;
        }
    }

    /// <summary>Removes the content. Its messages keep their numbers.</summary>
    public void Clear()
    {
        if (!IsSending)
        {
            (Skipped, Messages, Calls, End, AnswerSize) = (Skipped + Messages, 0, 0, HeaderRoom, 0);
            Return(HeaderRoom);
        }
    }

    /// <summary>Returns the memory as soon as no thread reads it.</summary>
    public void Release()
    {
        IsOver = true;
        if (!IsSending)
        {
            Return(0);
        }
    }

    private void Return(int keep)
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = keep == 0 ? [] : ArrayPool<byte>.Shared.Rent(keep);
    }
}
