using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Gossip.Wire;

/// <summary>
/// Reads the fields of a protobuf message in order. Each call to <see cref="Next"/> decodes one field, so a caller skips an unknown field by calling
/// <see cref="Next"/> again. Malformed input sets <see cref="Malformed"/>, and makes <see cref="Next"/> return false. The reader never throws, and allocates
/// only for text and web addresses.
/// </summary>
internal ref struct WireReader(ReadOnlySpan<byte> buffer)
{
    private const int MaxVarintBits = 64;
    private const int PayloadBitsPerByte = 7;
    private const int PayloadMask = 0x7f;
    private const int ContinuationBit = 0x80;
    private const int WireTypeBits = 3;
    private const int WireTypeMask = 7;
    private const int LastVarintByteMax = 1;
    private const ulong MaxField = (1UL << 29) - 1; // protobuf's limit

    private readonly ReadOnlySpan<byte> _buffer = buffer;
    private int _position; // moves to the end of the buffer when the input is malformed
    private int _start; // the offset of the current field
    private int _bytesStart; // an offset and a length instead of a span, because copying a span that was just stored stalls the processor
    private int _bytesLength;

    /// <summary>The offset just past the field that was read last.</summary>
    public readonly int Position => _position;

    public int Field { get; private set; }

    public WireType Type { get; private set; }

    /// <summary>The value of a varint or fixed-size field.</summary>
    public ulong Number { get; private set; }

    /// <summary>The value of a length-delimited field.</summary>
    public readonly ReadOnlySpan<byte> Bytes => _buffer.Slice(_bytesStart, _bytesLength);

    /// <summary>The current field with its key, as it was sent.</summary>
    public readonly ReadOnlySpan<byte> Encoded => _buffer[_start.._position];

    public bool Malformed { get; private set; }

    public bool Next()
    {
        if (_position >= _buffer.Length)
        {
            return false;
        }

        _start = _position;
        if (!TryVarint(out var key) || key >> WireTypeBits is 0 or > MaxField)
        {
            return Fail();
        }

        Field = (int)(key >> WireTypeBits);
        Type = (WireType)(key & WireTypeMask);
        Number = 0;
        _bytesLength = 0;
        var left = _buffer.Length - _position;
        switch (Type)
        {
            case WireType.Varint:
                if (!TryVarint(out var number))
                {
                    return Fail();
                }

                Number = number;
                return true;
            case WireType.Fixed64 when left >= sizeof(ulong):
                Number = BinaryPrimitives.ReadUInt64LittleEndian(_buffer[_position..]);
                _position += sizeof(ulong);
                return true;
            case WireType.Fixed32 when left >= sizeof(uint):
                Number = BinaryPrimitives.ReadUInt32LittleEndian(_buffer[_position..]);
                _position += sizeof(uint);
                return true;
            case WireType.Bytes:
                if (!TryVarint(out var length) || length > (ulong)(_buffer.Length - _position))
                {
                    return Fail();
                }

                _bytesStart = _position;
                _bytesLength = (int)length;
                _position += (int)length;
                return true;
            default:
                return Fail();
        }
    }

    public void Read(ref ulong value)
    {
        if (Expect(Type != WireType.Bytes))
        {
            value = Number;
        }
    }

    public void Read(ref int value)
    {
        if (Expect(Type != WireType.Bytes && Number <= int.MaxValue))
        {
            value = (int)Number;
        }
    }

    public void Read(ref bool value)
    {
        if (Expect(Type != WireType.Bytes))
        {
            value = Number != 0;
        }
    }

    public void Read(ref Guid value)
    {
        if (Expect(Bytes.Length == WireEncoding.GuidSize))
        {
            value = new Guid(Bytes, bigEndian: true);
        }
    }

    public void Read(ref ReadOnlySpan<byte> value)
    {
        if (Expect(Type == WireType.Bytes))
        {
            value = Bytes;
        }
    }

    /// <summary>Reads UTF-8 text of at most <paramref name="maxBytes"/> bytes. Longer text counts as malformed, and is not decoded.</summary>
    public void Read(ref string value, int maxBytes)
    {
        if (Expect(Type == WireType.Bytes && Bytes.Length <= maxBytes))
        {
            value = Encoding.UTF8.GetString(Bytes);
        }
    }

    /// <summary>Reads text, and counts invalid UTF-8 as malformed. Decoding replaces it with U+FFFD, so re-encoding would give different bytes.</summary>
    public void ReadExact(ref string value, int maxBytes)
    {
        Read(ref value, maxBytes);
        Expect(!value.Contains('\uFFFD', StringComparison.Ordinal));
    }

    public bool Expect(bool condition)
    {
        if (!condition)
        {
            Fail();
        }

        return condition;
    }

    private bool Fail()
    {
        Malformed = true;
        _position = _buffer.Length;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryVarint(out ulong value)
    {
        if ((uint)_position < (uint)_buffer.Length && _buffer[_position] < ContinuationBit)
        {
            value = _buffer[_position++]; // fast path: most keys, lengths and states take one byte
            return true;
        }

        return TryLongVarint(out value);
    }

    private bool TryLongVarint(out ulong value)
    {
        value = 0;
        var rest = _buffer[_position..];
        if (rest is [var low, < ContinuationBit and var high, ..])
        {
            value = (uint)((low & PayloadMask) | (high << PayloadBitsPerByte)); // two bytes, like the field keys of user messages
            _position += 2;
            return true;
        }

        for (int shift = 0, i = 0; shift < MaxVarintBits && i < rest.Length; shift += PayloadBitsPerByte, i++)
        {
            var b = rest[i];
            if (shift == MaxVarintBits - 1 && b > LastVarintByteMax)
            {
                return false;
            }

            value |= (ulong)(b & PayloadMask) << shift;
            if ((b & ContinuationBit) == 0)
            {
                _position += i + 1;
                return true;
            }
        }

        return false;
    }
}
