using System.Buffers;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// A batch of messages, requests and answers that is sent as one packet. Its buffer is kept until the other node acknowledges the frame. Frames belong to a
/// lane (<see cref="OutgoingLane"/>), which delivers them in order.
/// </summary>
internal sealed class LaneFrame(int size)
{
    /// <summary>The bytes reserved for the packet header and the lane header, which are rewritten for each transmission.</summary>
    public const int HeaderRoom = PacketHeader.Size + LaneHeader.MaxSize;

    /// <summary>The bytes that are charged for each frame on top of its content, so that byte limits also bound the number of small frames.</summary>
    public const int Overhead = 2048;

    /// <summary>The first byte of the two-byte field key that marks a message as skipped. The second byte is the same as in a normal message's key.</summary>
    private const byte SkippedKey = (((int)MessageKind.Skipped << WireWriter.WireTypeBits) & 0x7f) | (int)WireType.Bytes | 0x80;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(HeaderRoom + size);
    private bool _isReleased; // the frame was acknowledged or dropped

    /// <summary>The number of the frame in its lane.</summary>
    public ulong Number { get; set; }

    /// <summary>The buffer offset just after the last message.</summary>
    public int End { get; private set; } = HeaderRoom;

    public int Size => End - HeaderRoom;

    /// <summary>The bytes that the frame counts towards the limit for sent, unacknowledged frames.</summary>
    public int Cost => Size + Overhead;

    /// <summary>The sequence number of the first message or request.</summary>
    public ulong FirstCall { get; set; }

    /// <summary>The number of messages and requests that the lane got before this frame. Unlike <see cref="FirstCall"/>, every frame has it.</summary>
    public ulong CallsBefore { get; init; }

    /// <summary>Whether a call in the frame has <see cref="PendingCall.FailsFast"/>.</summary>
    public bool MayFailFast { get; set; }

    /// <summary>The number of messages and requests in the frame.</summary>
    public int Calls { get; private set; }

    /// <summary>The number of messages in the frame, not counting requests.</summary>
    public int Messages { get; private set; }

    /// <summary>The number of messages that were removed when the frame was cleared.</summary>
    public int Skipped { get; private set; }

    /// <summary>The size of the answers and cancellations, in bytes.</summary>
    public int AnswerSize { get; private set; }

    /// <summary>The time at which the first message or request was added, in UTC ticks.</summary>
    public ulong Created { get; set; }

    /// <summary>The time at which the first message or request was added, on the monotonic clock.</summary>
    public Instant Opened { get; set; }

    /// <summary>The stamp of the frame's latest transmission. Each transmission on a lane gets a new, higher stamp.</summary>
    public ulong Stamp { get; set; }

    public int Attempts { get; set; }

    /// <summary>The number of attempts that are known not to have reached the network.</summary>
    public int Failures { get; set; }

    /// <summary>Whether a thread is sending the frame, and so reads its memory.</summary>
    public bool IsSending { get; set; }

    /// <summary>Whether no attempt reached the network, so that the other node cannot have received the frame.</summary>
    public bool IsKnownUndelivered => !IsSending && Failures >= Attempts;

    /// <summary>Whether the other node certainly did not handle this frame. Used after that node has refused a frame of this lane.</summary>
    /// <param name="firstRefused">The result of <see cref="OutgoingLane.FirstRefused"/>.</param>
    public bool IsKnownUnhandled(ulong firstRefused) => IsKnownUndelivered || Number >= firstRefused;

    public Span<byte> Free => _buffer.AsSpan(End);

    /// <summary>Commits the bytes that were written to <see cref="Free"/>. <paramref name="mode"/> is null for an answer or a cancellation.</summary>
    public void Add(int size, MessageMode? mode)
    {
        End += size;
        Calls += mode is null ? 0 : 1;
        Messages += mode == MessageMode.Reliable ? 1 : 0;
        AnswerSize += mode is null ? size : 0;
    }

    /// <summary>Puts the headers before the messages, and returns the whole packet.</summary>
    public ReadOnlyMemory<byte> Pack(ReadOnlySpan<byte> headers)
    {
        var start = HeaderRoom - headers.Length;
        headers.CopyTo(_buffer.AsSpan(start));
        return _buffer.AsMemory(start, End - start);
    }

    /// <summary>
    /// Marks a request, or consecutive messages, as abandoned after a timeout or cancellation. They keep their sequence numbers, and the receiver skips them.
    /// </summary>
    public void Skip(ulong callNumber, int count)
    {
        var position = HeaderRoom;
        for (var index = FirstCall; position < End && index < callNumber + (ulong)count;)
        {
            var reader = new WireReader(_buffer.AsSpan(position, End - position));
            _ = reader.Next();
            if (reader.Field is (int)MessageKind.Envelope or (int)MessageKind.Skipped && index++ >= callNumber)
            {
                _buffer[position] = SkippedKey; // a single-byte write, so a thread that is sending the frame sees either the old key or the new key
            }

            position += reader.Position;
        }
    }

    /// <summary>
    /// Removes the content, unless a thread is sending the frame. The removed messages keep their sequence numbers, and are counted in <see cref="Skipped"/>.
    /// </summary>
    public void Clear()
    {
        if (!IsSending)
        {
            Skipped += Messages;
            Messages = 0;
            Calls = 0;
            End = HeaderRoom;
            AnswerSize = 0;
            ReturnBuffer(HeaderRoom);
        }
    }

    /// <summary>Returns the buffer to the pool as soon as no thread is sending the frame.</summary>
    public void Release()
    {
        _isReleased = true;
        if (!IsSending)
        {
            ReturnBuffer(0);
        }
    }

    /// <summary>Records that the host has stopped reading the frame's memory.</summary>
    public void EndSending()
    {
        IsSending = false;
        if (_isReleased)
        {
            Release();
        }
    }

    private void ReturnBuffer(int newSize)
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = newSize == 0 ? [] : ArrayPool<byte>.Shared.Rent(newSize);
    }
}
