using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Gossip.Wire;

/// <summary>
/// Writes protobuf fields into a buffer that the caller provides. A write that does not fit sets <see cref="Overflowed"/>, and all later writes are
/// ignored. To fill a datagram, save <see cref="Position"/>, write the next message, and call <see cref="Rollback"/> if the message did not fit.
/// </summary>
internal ref struct WireWriter(Span<byte> buffer)
{
    /// <summary>The number of low bits of a field's key that contain the <see cref="WireType"/>.</summary>
    public const int WireTypeBits = 3;

    private const int ContinuationBit = 0x80;
    private const int PayloadBitsPerByte = 7;

    private readonly Span<byte> _buffer = buffer;
    private int _reservedTail;
    private int _missing;

    public int Position { get; private set; }

    public bool Overflowed { get; private set; }

    /// <summary>The size of all that was written, including what did not fit.</summary>
    public readonly int Needed => Position + _missing;

    public readonly int Remaining => _buffer.Length - _reservedTail - Position;

    public readonly ReadOnlySpan<byte> Written => _buffer[..Position];

    public static int SizeOfVarint(ulong value) =>
        ((BitOperations.Log2(value | 1) * 9) + 73) >> 6; // ceil(bits / 7) without a division

    /// <summary>Discards everything after <paramref name="position"/> and clears <see cref="Overflowed"/>.</summary>
    public void Rollback(int position)
    {
        Position = position;
        Overflowed = false;
        _missing = 0;
    }

    /// <summary>Reserves <paramref name="size"/> bytes at the end of the buffer. A negative size releases reserved bytes.</summary>
    public void ReserveTail(int size) => _reservedTail += size;

    /// <summary>Replaces one written byte.</summary>
    public readonly void Overwrite(int position, byte value) => _buffer[position] = value;

    /// <summary>Leaves a gap that the caller fills itself, for example with a packet header.</summary>
    public void Skip(int size) => Reserve(size, out _);

    /// <summary>Writes a number as a varint. Writes nothing for zero, which is the default of every numeric field.</summary>
    public void Number(int field, ulong value)
    {
        if (value != 0)
        {
            Key(field, WireType.Varint);
            Varint(value);
        }
    }

    public void Number(int field, int value) => Number(field, (ulong)value);

    public void Flag(int field, bool value) => Number(field, value ? 1UL : 0UL);

    /// <summary>
    /// Writes 8 bytes in little-endian order. Use it for values with high bits set, such as timestamps and hashes, for which a varint would be longer.
    /// </summary>
    public void Fixed64(int field, ulong value)
    {
        Key(field, WireType.Fixed64);
        if (Reserve(sizeof(ulong), out var span))
        {
            BinaryPrimitives.WriteUInt64LittleEndian(span, value);
        }
    }

    public void Bytes(int field, scoped ReadOnlySpan<byte> value)
    {
        Key(field, WireType.Bytes);
        Varint((ulong)value.Length);
        if (Reserve(value.Length, out var span))
        {
            value.CopyTo(span);
        }
    }

    public void Text(int field, scoped ReadOnlySpan<char> value)
    {
        var size = Encoding.UTF8.GetByteCount(value);
        Key(field, WireType.Bytes);
        Varint((ulong)size);
        if (Reserve(size, out var span))
        {
            Encoding.UTF8.GetBytes(value, span);
        }
    }

    public void Guid(int field, Guid value)
    {
        Span<byte> bytes = stackalloc byte[WireEncoding.GuidSize];
        value.TryWriteBytes(bytes, bigEndian: true, out _);
        Bytes(field, bytes);
    }

    /// <summary>Starts a nested message and returns a mark for <see cref="End"/>.</summary>
    public int Begin(int field)
    {
        Key(field, WireType.Bytes);
        if (Reserve(1, out var span))
        {
            span[0] = 0;
        }

        return Needed;
    }

    /// <summary>
    /// Ends a nested message and writes its length. <see cref="Begin"/> reserves one byte for the length, so a message of more than 127 bytes is shifted to
    /// make room.
    /// </summary>
    public void End(int mark)
    {
        var length = Needed - mark;
        var extra = SizeOfVarint((ulong)length) - 1;
        if (Overflowed)
        {
            _missing += extra;
            return;
        }

        if (extra > 0)
        {
            if (!Reserve(extra, out _))
            {
                return;
            }

            _buffer.Slice(mark, length).CopyTo(_buffer[(mark + extra)..]);
        }

        var end = Position;
        Position = mark - 1;
        Varint((ulong)length);
        Position = end;
    }

    /// <summary>Appends fields that are already encoded.</summary>
    public void Raw(scoped ReadOnlySpan<byte> encoded)
    {
        if (Reserve(encoded.Length, out var span))
        {
            encoded.CopyTo(span);
        }
    }

    public void Key(int field, WireType type) => Varint(((ulong)(uint)field << WireTypeBits) | (uint)type);

    public void Varint(ulong value)
    {
        if (value < ContinuationBit && !Overflowed && Remaining > 0)
        {
            _buffer[Position++] = (byte)value; // fast path: most keys, lengths and states take one byte
        }
        else
        {
            LongVarint(value);
        }
    }

    private void LongVarint(ulong value)
    {
        if (Reserve(SizeOfVarint(value), out var span))
        {
            for (var i = 0; i < span.Length - 1; i++)
            {
                span[i] = (byte)(value | ContinuationBit);
                value >>= PayloadBitsPerByte;
            }

            span[^1] = (byte)value;
        }
    }

    public bool Reserve(int size, out Span<byte> span)
    {
        if (Overflowed || size > Remaining)
        {
            Overflowed = true;
            _missing += size;
            span = default;
            return false;
        }

        span = _buffer.Slice(Position, size);
        Position += size;
        return true;
    }
}
