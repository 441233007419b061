using System.Buffers;
using System.Numerics;

namespace Gossip.Transport;

/// <summary>
/// Splits a byte stream into packets, each of which arrives in a length-prefixed frame. The buffer grows only when received bytes have filled it, never
/// because a peer announces a large length. If many small frames fill the buffer, it grows only up to <see cref="BusySize"/>. A single large frame can make
/// it grow further. The buffer shrinks again afterwards.
/// </summary>
internal sealed class FrameDecoder(int maxFrameSize) : IDisposable
{
    public const int InitialSize = 16 * 1024;

    /// <summary>
    /// The buffer size in bytes that a busy connection grows to, so that it needs fewer system calls. Only a larger frame makes the buffer grow further.
    /// </summary>
    public const int BusySize = 128 * 1024;

    /// <summary>The bytes that a read takes beyond a large frame. They show the next frame's length, and are cheap to move to the buffer's start.</summary>
    private const int ReadAhead = 256;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private int _largestFrameSize;
    private bool _wasFilled; // whether the last read filled the buffer

    public int Capacity => _buffer.Length;

    /// <summary>The capacity that <see cref="GetMemory"/> reaches at most, until the next frame is complete.</summary>
    public int WantedCapacity => IsEmpty ? SizeBetweenFrames : Math.Max(Capacity, ToCapacity((int)AnnouncedSize));

    /// <summary>Whether all received bytes have been returned as packets. False while a frame is incomplete.</summary>
    public bool IsEmpty => _start == _end;

    /// <summary>The size that the next frame announces, with its prefix. 0 if the prefix has not arrived.</summary>
    private long AnnouncedSize => _end - _start < FrameFormat.LengthSize ? 0 : FrameFormat.LengthSize + (long)FrameFormat.ReadLength(_buffer.AsSpan(_start));

    private int SizeBetweenFrames => _wasFilled ? Math.Min(2 * _buffer.Length, BusySize) : InitialSize;

    /// <summary>Gets the memory to receive into next. Invalidates the packets that <see cref="TryRead"/> has returned.</summary>
    public Memory<byte> GetMemory()
    {
        if (IsEmpty)
        {
            _start = _end = 0;
            if (_buffer.Length != SizeBetweenFrames)
            {
                Resize(SizeBetweenFrames);
            }
        }
        else if (_start > 0 && (_end == _buffer.Length || _end - _start <= ReadAhead))
        {
            MoveToStart();
        }
        else if (_end == _buffer.Length)
        {
            // Each step copies the buffer, so a peer is believed up to a size that it has really sent.
            var believed = (int)Math.Min(AnnouncedSize, _largestFrameSize);
            Resize(Math.Max(_buffer.Length * 2, believed));
        }

        return _buffer.AsMemory(_end..GetReadLimit());
    }

    public void Advance(int count)
    {
        _end += count;
        _wasFilled = _end == _buffer.Length;
    }

    /// <summary>Reads the next complete packet. Returns false when more bytes are needed.</summary>
    /// <exception cref="InvalidDataException">The frame's length is zero or above the limit. The rest of the stream cannot be read.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> packet)
    {
        packet = default;
        var available = _end - _start - FrameFormat.LengthSize;
        if (available < 0)
        {
            return false;
        }

        var length = FrameFormat.ReadLength(_buffer.AsSpan(_start));
        if (length == 0 || length > (uint)maxFrameSize)
        {
            throw new InvalidDataException($"The peer announced a frame of {length} bytes. Frames of 1 to {maxFrameSize} bytes are allowed.");
        }

        if (available < (int)length)
        {
            return false;
        }

        packet = _buffer.AsMemory(_start + FrameFormat.LengthSize, (int)length);
        var size = FrameFormat.LengthSize + (int)length;
        _start += size;
        _largestFrameSize = Math.Max(_largestFrameSize, size);
        return true;
    }

    /// <summary>Keeps only the memory that the bytes of the unfinished frame need. Invalidates the packets that <see cref="TryRead"/> has returned.</summary>
    public void Shrink()
    {
        MoveToStart();
        _wasFilled = false;
        if (ToCapacity(_end) < Capacity)
        {
            Resize(ToCapacity(_end));
        }
    }

    public void Dispose()
    {
        _start = _end = 0;
        Resize(0);
    }

    /// <summary>The pool's arrays have sizes that are powers of two.</summary>
    private static int ToCapacity(int size) => Math.Max(InitialSize, (int)BitOperations.RoundUpToPowerOf2((uint)size));

    private void MoveToStart()
    {
        _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
    }

    private int GetReadLimit()
    {
        var size = AnnouncedSize;
        var awaitsLargeFrame = size > FrameFormat.LargeSize && size > _end - _start;
        return awaitsLargeFrame ? (int)Math.Min(_buffer.Length, _start + size + ReadAhead) : _buffer.Length;
    }

    private void Resize(int size)
    {
        var old = _buffer;
        _buffer = size == 0 ? [] : ArrayPool<byte>.Shared.Rent(size);
        old.AsSpan(_start, _end - _start).CopyTo(_buffer.AsSpan(_start));
        if (old.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(old);
        }
    }
}
