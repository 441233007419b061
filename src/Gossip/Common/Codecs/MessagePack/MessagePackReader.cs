using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Gossip.Codecs;
using MessagePack;

namespace Gossip;

/// <summary>
/// Reads MessagePack values from untrusted bytes, using MessagePack-CSharp's reader. It never allocates memory for a declared length that exceeds the input.
/// Any invalid input throws a <see cref="PayloadException"/>, after which the reader is unusable.
/// </summary>
public ref struct MessagePackReader
{
    private const int NanosecondsPerSecond = 1_000_000_000;
    private const int TimestampSecondsBits = 34; // of a 64-bit timestamp; the higher bits are the nanoseconds
    private const int Timestamp96Size = 12;
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The underlying MessagePack-CSharp reader, which is passed to that library's formatters.</summary>
    internal MessagePack.MessagePackReader Inner;

    private readonly int _maxDepth;

    /// <summary>The whole input. Empty if it has several segments, which a payload never has.</summary>
    private readonly ReadOnlySpan<byte> _input;

    /// <summary>Creates a reader over a copy of the bytes.</summary>
    /// <param name="source">The bytes.</param>
    /// <param name="maxDepth">The largest depth of nested objects, at least 1. Default: 64.</param>
    public MessagePackReader(ReadOnlySpan<byte> source, int maxDepth = MessagePackWriter.DefaultMaxDepth)
        : this(new MessagePack.MessagePackReader(source.ToArray()), maxDepth)
    {
    }

    /// <summary>Wraps a MessagePack-CSharp reader at its current position, for example when a formatter calls a converter.</summary>
    internal MessagePackReader(scoped in MessagePack.MessagePackReader inner, int maxDepth)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxDepth, 1);
        Inner = inner;
        var input = inner.Sequence;
        _input = input.IsSingleSegment ? input.First.Span : [];
        _maxDepth = maxDepth;
    }

    private delegate T ReadFunc<T>(scoped ref MessagePack.MessagePackReader reader)
        where T : allows ref struct;

    /// <summary>Gets the number of bytes that were read.</summary>
    public int Position => (int)Inner.Consumed;

    /// <summary>Whether an object of the application has begun. Only the first one names its class.</summary>
    internal bool HasMetObject { get; set; }

    internal EncodingOptions Options { get; init; }

    /// <summary>Set if the class of the first object is derived from the type that is read.</summary>
    internal StoredClass? DerivedClass { get; set; }

    private readonly ReadOnlySpan<byte> Rest => _input.IsEmpty ? [] : _input[(int)Inner.Consumed..];

    /// <summary>Whether all bytes were read.</summary>
    public bool End => Inner.End;

    /// <summary>Gets the type of the next value.</summary>
    /// <exception cref="PayloadException">All bytes were read, or the next byte does not begin a value.</exception>
    public MessagePackType NextType => Inner.End ? throw EndOfInputError() : Inner.NextMessagePackType switch
    {
        MessagePack.MessagePackType.Integer => MessagePackType.Integer,
        MessagePack.MessagePackType.String => MessagePackType.String,
        MessagePack.MessagePackType.Map => MessagePackType.Map,
        MessagePack.MessagePackType.Array => MessagePackType.Array,
        MessagePack.MessagePackType.Nil => MessagePackType.Nil,
        MessagePack.MessagePackType.Boolean => MessagePackType.Boolean,
        MessagePack.MessagePackType.Float => MessagePackType.Float,
        MessagePack.MessagePackType.Binary => MessagePackType.Binary,
        MessagePack.MessagePackType.Extension => MessagePackType.Extension,
        _ => throw Error($"0x{Inner.NextCode:x2} does not begin a value"),
    };

    /// <summary>Whether the next value is nil. False at the end of the input.</summary>
    internal bool IsNil => !Inner.End && Inner.IsNil;

    internal bool IsString => !Inner.End && Inner.NextMessagePackType == MessagePack.MessagePackType.String;

    /// <summary>Reads the next value if it is nil.</summary>
    /// <returns>Whether it was nil.</returns>
    /// <exception cref="PayloadException">All bytes were read.</exception>
    public bool TryReadNil() => Inner.End ? throw EndOfInputError() : Inner.TryReadNil();

    /// <summary>Reads a boolean.</summary>
    /// <returns>The value.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public bool ReadBoolean() => Read(MessagePackType.Boolean, static (scoped ref reader) => reader.ReadBoolean());

    /// <summary>Reads an integer.</summary>
    /// <typeparam name="T">The type of the result.</typeparam>
    /// <returns>The number.</returns>
    /// <exception cref="PayloadException">The next value has another type, or is out of the range of <typeparamref name="T"/>.</exception>
    public T ReadInteger<T>()
        where T : struct, IBinaryInteger<T>
    {
        var start = Position;
        try
        {
            return Inner.NextCode == MessagePackCode.UInt64 ? T.CreateChecked(Inner.ReadUInt64()) : T.CreateChecked(Inner.ReadInt64());
        }
        catch (OverflowException e)
        {
            throw Error(start, $"the number does not fit {typeof(T)}", e);
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            throw TranslateException(start, MessagePackType.Integer, e);
        }
    }

    /// <summary>
    /// Reads a number as a 32-bit floating-point number. Integers and 64-bit floating-point numbers are also accepted, and are rounded if necessary.
    /// </summary>
    /// <returns>The number.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public float ReadSingle() => Read(MessagePackType.Float, static (scoped ref reader) => reader.ReadSingle());

    /// <summary>Reads a number as a 64-bit floating-point number. Integers are also accepted, and are rounded if necessary.</summary>
    /// <returns>The number.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public double ReadDouble() => Read(MessagePackType.Float, static (scoped ref reader) => reader.ReadDouble());

    /// <summary>Reads a string.</summary>
    /// <returns>The string.</returns>
    /// <exception cref="PayloadException">The next value has another type, or is not valid UTF-8.</exception>
    public string ReadString()
    {
        var start = Position;
        try
        {
            return Utf8.GetString(ReadUtf8()); // MessagePack-CSharp would silently replace invalid bytes
        }
        catch (DecoderFallbackException e)
        {
            throw Error(start, "the text is not valid UTF-8", e);
        }
    }

    /// <summary>Reads a string as UTF-8 bytes, without a copy.</summary>
    /// <returns>The bytes. They are not checked to be valid UTF-8.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public ReadOnlySpan<byte> ReadUtf8() => Read(MessagePackType.String, static (scoped ref reader) =>
        reader.TryReadStringSpan(out var text) ? text : Contiguous(reader.ReadStringSequence() ?? throw new MessagePackSerializationException()));

    /// <summary>Reads binary data, without a copy. It also accepts a string, because early versions of the format have no binary type.</summary>
    /// <returns>The bytes.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public ReadOnlySpan<byte> ReadBinary() => NextType == MessagePackType.String
        ? ReadUtf8()
        : Read(MessagePackType.Binary, static (scoped ref reader) => Contiguous(reader.ReadBytes() ?? throw new MessagePackSerializationException()));

    /// <summary>Reads the header of an array. The caller must then read the elements.</summary>
    /// <returns>
    /// The number of elements, at most the number of remaining bytes. Allocate memory as you read the elements, not in advance. In a malicious payload, each of
    /// many nested arrays can declare that many elements.
    /// </returns>
    /// <exception cref="PayloadException">The next value has another type, or there are not enough bytes for its elements.</exception>
    public int ReadArrayHeader() => Read(MessagePackType.Array, static (scoped ref reader) => ValidateCount(reader.ReadArrayHeader()));

    /// <summary>Reads the header of a map. The caller must then read each key, followed by its value.</summary>
    /// <returns>The number of pairs. As with <see cref="ReadArrayHeader"/>, do not allocate memory for them in advance.</returns>
    /// <exception cref="PayloadException">The next value has another type, or there are not enough bytes for its pairs.</exception>
    public int ReadMapHeader()
    {
        var count = ReadWholeMapHeader();
        if (count == 0 || !Rest.StartsWith(StoredClass.Key))
        {
            return count;
        }

        Skip();
        Skip();
        return count - 1;
    }

    /// <summary>Reads an extension value, without a copy.</summary>
    /// <param name="type">The type number of the extension.</param>
    /// <returns>The bytes.</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public ReadOnlySpan<byte> ReadExtension(out sbyte type)
    {
        var extension = Read(MessagePackType.Extension, static (scoped ref reader) => reader.ReadExtensionFormat());
        type = extension.TypeCode;
        return Contiguous(extension.Data);
    }

    /// <summary>Reads a timestamp as seconds and nanoseconds.</summary>
    /// <returns>The seconds since 1970-01-01T00:00Z, and the nanoseconds after that second (0 to 999 999 999).</returns>
    /// <exception cref="PayloadException">The next value has another type.</exception>
    public (long Seconds, uint Nanoseconds) ReadTimestamp()
    {
        var start = Position;
        var bytes = ReadExtension(out var type);
        return type == ReservedMessagePackExtensionTypeCode.DateTime && TryParseTimestamp(bytes, out var timestamp)
            && timestamp.Nanoseconds < NanosecondsPerSecond
            ? timestamp
            : throw Error(start, "the extension is not a timestamp");
    }

    /// <summary>Reads a timestamp as a <see cref="DateTime"/>. It is rounded down to 100 nanoseconds.</summary>
    /// <returns>The time in UTC.</returns>
    /// <exception cref="PayloadException">The next value has another type, or is not in the years 1 to 9999.</exception>
    public DateTime ReadDateTime()
    {
        var start = Position;
        var (seconds, nanoseconds) = ReadTimestamp();
        var minSeconds = (DateTime.MinValue.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;
        var maxSeconds = (DateTime.MaxValue.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;
        var time = seconds >= minSeconds && seconds <= maxSeconds
            ? DateTime.UnixEpoch.AddTicks((seconds * TimeSpan.TicksPerSecond) + (nanoseconds / TimeSpan.NanosecondsPerTick))
            : throw Error(start, "the timestamp is not in the years 1 to 9999");
        var isLongestForm = Position - start > Timestamp96Size;
        return (isLongestForm ? nanoseconds % TimeSpan.NanosecondsPerTick : 0) switch
        {
            MessagePackWriter.UnspecifiedMark => DateTime.SpecifyKind(time, DateTimeKind.Unspecified),
            MessagePackWriter.LocalMark => time.ToLocalTime(),
            MessagePackWriter.LocalClockMark => DateTime.SpecifyKind(time, DateTimeKind.Local),
            _ => time,
        };
    }

    /// <summary>Skips the next value with all values inside it, at any depth.</summary>
    /// <exception cref="PayloadException">The input ends inside the value.</exception>
    public void Skip()
    {
        for (var left = 1L; left > 0; left--)
        {
            switch (NextType)
            {
                case MessagePackType.Array:
                    left += ReadArrayHeader();
                    break;
                case MessagePackType.Map:
                    left += 2L * ReadMapHeader();
                    break;
                default:
                    _ = Read(MessagePackType.Extension, static (scoped ref reader) =>
                    {
                        reader.Skip();
                        return true;
                    });
                    break;
            }
        }
    }

    /// <summary>Increases the depth at the start of an array, map or object.</summary>
    internal void Enter()
    {
        if (++Inner.Depth > _maxDepth)
        {
            throw Error($"the objects are nested more than {_maxDepth} levels deep");
        }
    }

    /// <summary>Gets the name of the next object's <see cref="StoredClass"/>, unless it has none, or its member is the expected one.</summary>
    internal readonly string? PeekOtherClass(ReadOnlySpan<byte> expected)
    {
        var ahead = this;
        if (ahead.ReadWholeMapHeader() == 0 || !ahead.Rest.StartsWith(StoredClass.Key) || ahead.Rest.StartsWith(expected))
        {
            return null;
        }

        ahead.Skip();
        return ahead.ReadString();
    }

    /// <summary>Skips the next value if it is a text with exactly this encoding.</summary>
    internal bool TrySkipText(ReadOnlySpan<byte> encoded) => Rest.StartsWith(encoded) && Inner.TryReadStringSpan(out _);

    internal void Leave() => Inner.Depth--;

    /// <summary>Creates the exception for an error at the current position.</summary>
    internal PayloadException Error(string reason, Exception? inner = null) => Error(Position, reason, inner);

    private int ReadWholeMapHeader() => Read(MessagePackType.Map, static (scoped ref reader) => ValidateCount(reader.ReadMapHeader()));

    private static PayloadException Error(int position, string reason, Exception? inner = null) =>
        new($"The MessagePack data cannot be read at byte {position}: {reason}.", inner);

    private static ReadOnlySpan<byte> Contiguous(scoped in ReadOnlySequence<byte> bytes) => bytes.IsSingleSegment ? bytes.FirstSpan : bytes.ToArray();

    private static bool TryParseTimestamp(ReadOnlySpan<byte> bytes, out (long Seconds, uint Nanoseconds) timestamp)
    {
        timestamp = default;
        switch (bytes.Length)
        {
            case sizeof(uint):
                timestamp = (BinaryPrimitives.ReadUInt32BigEndian(bytes), 0);
                return true;
            case sizeof(ulong):
                var packed = BinaryPrimitives.ReadUInt64BigEndian(bytes);
                timestamp = ((long)(packed & ((1UL << TimestampSecondsBits) - 1)), (uint)(packed >> TimestampSecondsBits));
                return true;
            case Timestamp96Size:
                timestamp = (BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(uint)..]), BinaryPrimitives.ReadUInt32BigEndian(bytes));
                return true;
            default:
                return false;
        }
    }

    /// <summary>Refuses a count of more than 31 bits, which MessagePack-CSharp returns as a negative number.</summary>
    private static int ValidateCount(int count) => count >= 0 ? count : throw new EndOfStreamException();

    private PayloadException EndOfInputError() => Error("the input ends where a value is expected");

    /// <summary>Reads a value, and converts MessagePack-CSharp's exceptions to <see cref="PayloadException"/>.</summary>
    private T Read<T>(MessagePackType expected, ReadFunc<T> read)
        where T : allows ref struct
    {
        var start = Position;
        try
        {
            return read(ref Inner);
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or ArgumentOutOfRangeException or OverflowException)
        {
            throw TranslateException(start, expected, e);
        }
    }

    private PayloadException TranslateException(int start, MessagePackType expected, Exception inner)
    {
        var valueReader = new MessagePackReader(new MessagePack.MessagePackReader(Inner.Sequence.Slice(start)), _maxDepth);
        if (valueReader.End)
        {
            return Error(start, "the input ends where a value is expected", inner);
        }

        return inner is MessagePackSerializationException
            ? Error(start, $"{valueReader.NextType} found where {expected} is expected", inner)
            : Error(start, "the value is longer than the rest of the input", inner);
    }
}
