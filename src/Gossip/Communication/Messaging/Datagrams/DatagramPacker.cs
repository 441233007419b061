using System.Buffers;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Packs the best-effort messages for one node into datagrams, and the datagrams into a batch that one system call can send. Not thread-safe.
/// </summary>
/// <remarks>
/// The operating system cuts a batch into pieces of equal size, and only the last piece may be shorter. The first datagram therefore sets the size. Each later
/// datagram except the last is padded with zeros to that size.
/// </remarks>
/// <param name="host">The sending node.</param>
/// <param name="target">The receiving node.</param>
/// <param name="lastNumber">The last sequence number already used. Datagrams and messages are both numbered from the next number.</param>
internal sealed class DatagramPacker(INodeContext host, NodeInstance target, ulong lastNumber = 0)
{
    /// <summary>The size limit of a batch in bytes. With the bytes that encryption adds, a batch still fits one IP packet, as Linux requires.</summary>
    private const int MaxBytes = 60 * 1024;

    /// <summary>The number of datagrams that Linux accepts in one batch.</summary>
    private const int MaxDatagrams = 64;

    /// <summary>
    /// A datagram is padded by at most 1 / <c>PaddingDivisor</c> of its size. A datagram that would need more padding becomes the last of its batch.
    /// </summary>
    private const int PaddingDivisor = 8;

    private byte[] _buffer = [];
    private int _start; // the offset of the last datagram
    private int _end;
    private int _datagramSize; // the size of each datagram; while the batch has only one, that datagram's size limit
    private int _messages;
    private ulong _lastDatagram = lastNumber;
    private ulong _lastMessage = lastNumber;

    public bool IsEmpty => _messages == 0;

    /// <summary>Adds a message, which must fit a datagram. Returns false when the batch is full.</summary>
    public bool TryAdd(in LaneMessage message)
    {
        // Each message is written before its exact size is known, so the buffer always has spare room for one more datagram.
        if (IsEmpty)
        {
            _datagramSize = host.MaxDatagramSize;
            _buffer = ArrayPool<byte>.Shared.Rent(2 * _datagramSize);
            _end = WriteDatagram(0, message);
            _lastDatagram++;
        }
        else if (_end + message.Write(_buffer.AsSpan(_end), created: 0) is var end && end - _start <= _datagramSize)
        {
            _end = end;
        }
        else if (!TryStartDatagram(message))
        {
            return false;
        }

        _messages++;
        _lastMessage++;
        return true;
    }

    /// <summary>Removes the batch. The caller returns its buffer to the shared array pool.</summary>
    public DatagramBatch Take()
    {
        var batch = new DatagramBatch(_buffer, _end, _start == 0 ? _end : _datagramSize, _messages);
        _buffer = [];
        _start = 0;
        _end = 0;
        _messages = 0;
        return batch;
    }

    private bool TryStartDatagram(in LaneMessage message)
    {
        var size = _start == 0 ? _end : _datagramSize;
        var next = _start + size;
        if (next - _end > size / PaddingDivisor || next + size > Math.Min(MaxBytes, MaxDatagrams * size))
        {
            return false;
        }

        if (_buffer.Length < MaxBytes + host.MaxDatagramSize)
        {
            var small = _buffer;
            _buffer = ArrayPool<byte>.Shared.Rent(MaxBytes + host.MaxDatagramSize);
            small.AsSpan(0, _end).CopyTo(_buffer);
            ArrayPool<byte>.Shared.Return(small);
        }

        var end = WriteDatagram(next, message);
        if (end - next > size)
        {
            return false;
        }

        _buffer.AsSpan(_end..next).Clear();
        _start = next;
        _end = end;
        _datagramSize = size;
        _lastDatagram++;
        return true;
    }

    /// <summary>Writes the headers of the next datagram and its first message. Returns the position after that message.</summary>
    private int WriteDatagram(int start, in LaneMessage message)
    {
        var position = start + DataPacket.Begin(_buffer.AsSpan(start), host.Header());
        var writer = new WireWriter(_buffer.AsSpan(position));
        new DatagramHeader(target, _lastDatagram + 1, _lastMessage + 1, (ulong)host.TimeProvider.GetUtcNow().Ticks).Write(ref writer);
        position += writer.Position;
        return position + message.Write(_buffer.AsSpan(position), created: 0);
    }
}

/// <summary>Datagrams that lie one after the other in a buffer.</summary>
/// <param name="Buffer">The buffer, rented from the shared array pool.</param>
/// <param name="Length">The size of all datagrams together, in bytes.</param>
/// <param name="DatagramSize">The size of each datagram in bytes. The last one may be shorter.</param>
/// <param name="Messages">The number of messages in the datagrams.</param>
internal readonly record struct DatagramBatch(byte[] Buffer, int Length, int DatagramSize, int Messages);
