using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Gossip.Codecs;
using MessagePack;

namespace Gossip;

/// <summary>
/// Writes MessagePack values, using MessagePack-CSharp's writer. Integers, lengths and timestamps get their shortest encoding. Call <see cref="Flush"/> at the
/// end to commit the bytes to the buffer. After the header of an array or a map, write exactly as many values or pairs as the header declares.
/// </summary>
public ref struct MessagePackWriter
{
    /// <summary>The default limit for the depth of nested arrays, maps and objects: 64.</summary>
    public const int DefaultMaxDepth = 64;

    internal const int UnspecifiedMark = 1;
    internal const int LocalMark = 2;

    /// <summary>A local time that no time in UTC gives back, such as the first or the last one. It is written as the clock shows it.</summary>
    internal const int LocalClockMark = 3;

    private const int NanosecondsPerSecond = 1_000_000_000;
    private const int TimestampSecondsBits = 34; // of a 64-bit timestamp; the higher bits are the nanoseconds
    private const int Timestamp96Size = 12;
    private const int MaxShortText = 256; // such a text is not measured first, and reserves three bytes for each character

    /// <summary>The underlying MessagePack-CSharp writer, which is passed to that library's formatters.</summary>
    internal MessagePack.MessagePackWriter Inner;

    private readonly int _maxDepth;
    private int _depth;

    /// <summary>Creates a writer.</summary>
    /// <param name="output">The buffer to write to.</param>
    /// <param name="maxDepth">The largest depth of nested objects, at least 1. Default: 64.</param>
    /// <exception cref="ArgumentNullException"><paramref name="output"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="maxDepth"/> is less than 1.</exception>
    public MessagePackWriter(IBufferWriter<byte> output, int maxDepth = DefaultMaxDepth)
    {
        ArgumentNullException.ThrowIfNull(output);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxDepth, 1);
        Inner = new MessagePack.MessagePackWriter(output);
        _maxDepth = maxDepth;
    }

    /// <summary>Wraps a MessagePack-CSharp writer at its current position, for when a formatter calls a converter.</summary>
    internal MessagePackWriter(scoped in MessagePack.MessagePackWriter inner, int maxDepth)
    {
        Inner = inner;
        _maxDepth = maxDepth;
    }

    /// <summary>It loses <see cref="EncodingOptions.NamesClass"/> after the first object.</summary>
    internal EncodingOptions Options { get; set; }

    /// <summary>Whether the member that is being written has a converter that asks for the names of enumerations.</summary>
    internal bool NamesEnums { get; set; }

    /// <summary>Commits all written bytes to the buffer.</summary>
    public void Flush() => Inner.Flush();

    /// <summary>Writes nil.</summary>
    public void WriteNil() => Inner.WriteNil();

    /// <summary>Writes a boolean.</summary>
    /// <param name="value">The value.</param>
    public void WriteBoolean(bool value) => Inner.Write(value);

    /// <summary>Writes an integer.</summary>
    /// <param name="value">The number.</param>
    public void WriteInteger(long value) => Inner.Write(value);

    /// <summary>Writes an unsigned integer.</summary>
    /// <param name="value">The number.</param>
    public void WriteInteger(ulong value) => Inner.Write(value);

    /// <summary>Writes a 32-bit floating-point number.</summary>
    /// <param name="value">The number.</param>
    public void WriteSingle(float value) => Inner.Write(value);

    /// <summary>Writes a 64-bit floating-point number.</summary>
    /// <param name="value">The number.</param>
    public void WriteDouble(double value) => Inner.Write(value);

    /// <summary>Writes a string.</summary>
    /// <param name="value">The string. Null is written as nil, and half of a surrogate pair as the replacement character.</param>
    public void WriteString(string? value)
    {
        if (value is not { Length: > MaxShortText })
        {
            Inner.Write(value);
            return;
        }

        var size = Encoding.UTF8.GetByteCount(value);
        Inner.WriteStringHeader(size);
        Inner.Advance(Encoding.UTF8.GetBytes(value, Inner.GetSpan(size)));
    }

    /// <summary>Writes a string that is already encoded as UTF-8.</summary>
    /// <param name="utf8">The bytes of the string, which are not checked.</param>
    public void WriteUtf8(scoped ReadOnlySpan<byte> utf8)
    {
        Inner.WriteStringHeader(utf8.Length);
        WriteRaw(utf8);
    }

    /// <summary>Writes binary data.</summary>
    /// <param name="bytes">The bytes.</param>
    public void WriteBinary(scoped ReadOnlySpan<byte> bytes)
    {
        Inner.WriteBinHeader(bytes.Length);
        WriteRaw(bytes);
    }

    /// <summary>Writes the header of an array. The caller must then write the elements.</summary>
    /// <param name="count">The number of elements, at least 0.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is negative.</exception>
    public void WriteArrayHeader(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        Inner.WriteArrayHeader(count);
    }

    /// <summary>Writes the header of a map. The caller must then write each key, followed by its value.</summary>
    /// <param name="count">The number of pairs, at least 0.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is negative.</exception>
    public void WriteMapHeader(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        Inner.WriteMapHeader(count);
    }

    /// <summary>Writes an extension value.</summary>
    /// <param name="type">The type number: 0 to 127 for applications. The format reserves the negative numbers.</param>
    /// <param name="bytes">The bytes.</param>
    public void WriteExtension(sbyte type, scoped ReadOnlySpan<byte> bytes)
    {
        Inner.WriteExtensionFormatHeader(new ExtensionHeader(type, bytes.Length));
        WriteRaw(bytes);
    }

    /// <summary>Writes a timestamp with a precision of 100 nanoseconds.</summary>
    /// <param name="value">The time. Local time is converted to UTC; time of an unspecified kind counts as UTC.</param>
    /// <remarks>
    /// A time that is not in UTC gets the longest form of a timestamp, with its kind in the nanoseconds below a tick. Other readers see a local time in UTC.
    /// </remarks>
    public void WriteTimestamp(DateTime value)
    {
        if (value.Kind == DateTimeKind.Utc)
        {
            Inner.Write(value);
            return;
        }

        var (time, mark) = value.Kind switch
        {
            DateTimeKind.Local when value.ToUniversalTime() is var universal && universal.ToLocalTime() == value => (universal, LocalMark),
            DateTimeKind.Local => (value, LocalClockMark),
            _ => (value, UnspecifiedMark),
        };
        var (seconds, ticks) = Math.DivRem(time.Ticks, TimeSpan.TicksPerSecond);
        Span<byte> bytes = stackalloc byte[Timestamp96Size];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)((ticks * TimeSpan.NanosecondsPerTick) + mark));
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(uint)..], seconds - (DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerSecond));
        WriteExtension(ReservedMessagePackExtensionTypeCode.DateTime, bytes);
    }

    /// <summary>Writes a timestamp of any year. The other overload is limited to the years 1 to 9999.</summary>
    /// <param name="seconds">The seconds since 1970-01-01T00:00Z; negative for earlier times.</param>
    /// <param name="nanoseconds">The nanoseconds after that second, 0 to 999 999 999.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="nanoseconds"/> is more than 999 999 999.</exception>
    public void WriteTimestamp(long seconds, uint nanoseconds)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(nanoseconds, (uint)NanosecondsPerSecond);
        Span<byte> bytes = stackalloc byte[Timestamp96Size];
        if (seconds >>> TimestampSecondsBits != 0)
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes, nanoseconds);
            BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(uint)..], seconds);
        }
        else if (nanoseconds == 0 && seconds <= uint.MaxValue)
        {
            bytes = bytes[..sizeof(uint)];
            BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)seconds);
        }
        else
        {
            bytes = bytes[..sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(bytes, ((ulong)nanoseconds << TimestampSecondsBits) | (ulong)seconds);
        }

        WriteExtension(ReservedMessagePackExtensionTypeCode.DateTime, bytes);
    }

    /// <summary>Writes a value that is already encoded as MessagePack.</summary>
    /// <param name="encoded">The bytes, which are not checked.</param>
    public void WriteRaw(scoped ReadOnlySpan<byte> encoded)
    {
        encoded.CopyTo(Inner.GetSpan(encoded.Length));
        Inner.Advance(encoded.Length);
    }

    /// <summary>
    /// Writes the header of a collection. One that is more than its items gets the longest header, which tells the reader to take the class and the comparer
    /// from the initializer of its member.
    /// </summary>
    internal void WriteHeaderOf(object collection, Type declared, int count, bool isMap)
    {
        if (!Comparers.IsMoreThanItems(collection, declared))
        {
            if (isMap)
            {
                Inner.WriteMapHeader(count);
            }
            else
            {
                Inner.WriteArrayHeader(count);
            }

            return;
        }

        if (Options.HasFlag(EncodingOptions.HasOrleansForm))
        {
            throw new PayloadException($"A {TypeNames.InSource(collection.GetType())} would lose its comparer.");
        }

        Span<byte> header = [isMap ? MessagePackCode.Map32 : MessagePackCode.Array32, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(header[1..], count);
        WriteRaw(header);
    }

    /// <summary>Increases the depth at the start of an array, map or object. Without the depth limit, a circular reference would recurse forever.</summary>
    internal void Enter()
    {
        if (++_depth > _maxDepth)
        {
            throw new PayloadException(
                $"The objects are nested more than {_maxDepth} levels deep. Check for a circular reference. "
                + "If there is none, send a flatter object, or create the MessagePackCodec with a larger maxDepth.");
        }
    }

    internal void Leave() => _depth--;
}
