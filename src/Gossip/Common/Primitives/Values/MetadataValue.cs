using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// One value of a node's metadata: a string, Boolean, integer, floating-point number, time or bytes. It is immutable and created by implicit
/// conversion: <c>MetadataValue cores = 8;</c>
/// </summary>
/// <remarks>
/// Two values are equal when their kinds and contents are equal. A signed 5 therefore differs from an unsigned 5. Two times are equal only if their offsets
/// from UTC are equal too. Floating-point numbers are compared by their bits: NaN equals itself, and −0 differs from 0.
/// </remarks>
[JsonConverter(typeof(GossipJsonConverter))]
public readonly struct MetadataValue : IEquatable<MetadataValue>
{
    // UTF-8 cannot encode an unpaired surrogate. Such text is rejected here, because it would change on its way to other nodes.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly object? _content;
    private readonly short _offsetMinutes;
    private readonly byte _kind;

    private MetadataValue(MetadataValueKind kind, ulong bits, object? content = null, short offsetMinutes = 0)
    {
        _kind = (byte)kind;
        Bits = bits;
        _content = content;
        _offsetMinutes = offsetMinutes;
    }

    /// <summary>The type of the value.</summary>
    public MetadataValueKind Kind => (MetadataValueKind)_kind;

    /// <summary>
    /// The content, for kinds that fit in 64 bits: an integer in two's complement, a double in IEEE 754, a Boolean as 0 or 1, or a time as UTC ticks.
    /// </summary>
    internal ulong Bits { get; }

    internal string Text => _content as string ?? "";

    /// <summary>The content of a byte value, or the encoded form of an unknown kind. It must not be modified.</summary>
    internal byte[] Bytes => _content as byte[] ?? [];

    internal int OffsetMinutes => _offsetMinutes;

    internal double Double => BitConverter.UInt64BitsToDouble(Bits);

    internal DateTimeOffset Time => new DateTimeOffset((long)Bits, TimeSpan.Zero).ToOffset(TimeSpan.FromMinutes(_offsetMinutes));

    /// <summary>Creates a value from text.</summary>
    /// <param name="value">The text.</param>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    /// <exception cref="ArgumentException"><paramref name="value"/> contains an unpaired surrogate, which is not valid text.</exception>
    public static implicit operator MetadataValue(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        _ = StrictUtf8.GetByteCount(value);
        return new(MetadataValueKind.String, 0, value);
    }

    /// <summary>Creates a Boolean value.</summary>
    /// <param name="value">The value.</param>
    public static implicit operator MetadataValue(bool value) => new(MetadataValueKind.Boolean, value ? 1UL : 0UL);

    /// <summary>Creates a signed integer. Values of type <see cref="int"/>, <see cref="short"/> and <see cref="sbyte"/> also become signed integers.</summary>
    /// <param name="value">The value.</param>
    public static implicit operator MetadataValue(long value) => new(MetadataValueKind.Int64, unchecked((ulong)value));

    /// <summary>
    /// Creates a signed integer from a <see cref="uint"/>. Values of type <see cref="ushort"/> and <see cref="byte"/> also become signed integers.
    /// </summary>
    /// <param name="value">The value.</param>
    public static implicit operator MetadataValue(uint value) => (long)value;

    /// <summary>Creates an unsigned integer.</summary>
    /// <param name="value">The value.</param>
    public static implicit operator MetadataValue(ulong value) => new(MetadataValueKind.UInt64, value);

    /// <summary>Creates a text value from one character. The character is not treated as a number.</summary>
    /// <param name="value">The character.</param>
    /// <exception cref="ArgumentException"><paramref name="value"/> is an unpaired surrogate, which is not valid text.</exception>
    public static implicit operator MetadataValue(char value) => value.ToString();

    /// <summary>Creates a floating-point number. A <see cref="float"/> also uses this conversion.</summary>
    /// <param name="value">The value. NaN and the infinities are allowed.</param>
    public static implicit operator MetadataValue(double value) =>
        new(MetadataValueKind.Double, BitConverter.DoubleToUInt64Bits(value));

    /// <summary>Creates a time with its offset from UTC.</summary>
    /// <param name="value">The time.</param>
    public static implicit operator MetadataValue(DateTimeOffset value) => FromTime(value.UtcTicks, value.TotalOffsetMinutes);

    /// <summary>Creates a value from a copy of the given bytes.</summary>
    /// <param name="value">The bytes.</param>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    public static implicit operator MetadataValue(byte[] value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return FromBytes(value);
    }

    /// <summary>Creates a value from a copy of the given bytes.</summary>
    /// <param name="value">The bytes.</param>
    public static implicit operator MetadataValue(ReadOnlyMemory<byte> value) => FromBytes(value.Span);

    /// <summary>Whether two values have the same kind and content.</summary>
    public static bool operator ==(MetadataValue left, MetadataValue right) => left.Equals(right);

    /// <summary>Whether two values differ in kind or content.</summary>
    public static bool operator !=(MetadataValue left, MetadataValue right) => !left.Equals(right);

    /// <summary>Reads the value with its exact type.</summary>
    /// <typeparam name="T">
    /// <see cref="string"/>, <see cref="bool"/>, any integer type of 8 to 64 bits, <see cref="double"/>, <see cref="float"/>,
    /// <see cref="DateTimeOffset"/>, <c>byte[]</c> (a copy) or <see cref="ReadOnlyMemory{T}"/> of bytes. No other type can be read.
    /// </typeparam>
    /// <param name="value">The value, or the default of <typeparamref name="T"/>.</param>
    /// <returns>
    /// Whether the value is a <typeparamref name="T"/>, or a number of the same category (integer or floating-point) that <typeparamref name="T"/> holds
    /// exactly. The integer 5 can be read as any integer type, 2^40 cannot be read as <see cref="int"/>, and no integer can be read as
    /// <see cref="double"/>.
    /// </returns>
    public bool TryGet<T>([MaybeNullWhen(false)] out T value) => MetadataConversion.TryGetExact(this, out value);

    /// <summary>Reads the value with its exact type.</summary>
    /// <typeparam name="T">As for <see cref="TryGet{T}(out T)"/>.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="MetadataTypeException">The value has another kind, or <typeparamref name="T"/> cannot hold it exactly.</exception>
    public T Get<T>() => TryGet<T>(out var value) ? value : throw new MetadataTypeException(this, typeof(T));

    /// <summary>Converts the value. The result does not depend on the culture of the thread.</summary>
    /// <remarks>
    /// In addition to everything that <see cref="TryGet{T}(out T)"/> reads, these conversions are supported:
    /// <list type="bullet">
    /// <item>Numbers, Booleans and times to text. Times are written as RFC 3339.</item>
    /// <item>Text to numbers, to Booleans (1, t, true, 0, f, false) and to times.</item>
    /// <item>A time in text form must be RFC 3339, RFC 1123 or a plain date. A time without an offset is taken as UTC.</item>
    /// <item>Booleans to 1 and 0. Numbers to Booleans: only zero is false.</item>
    /// <item>Floating-point numbers to integers, by truncation. Integers to the nearest floating-point number.</item>
    /// <item>Integers to times, as nanoseconds since 1970-01-01T00:00Z.</item>
    /// </list>
    /// The conversion fails if the result is out of range, if NaN is converted to an integer or Boolean, or if text cannot be parsed. Bytes cannot be
    /// converted.
    /// </remarks>
    /// <typeparam name="T">As for <see cref="TryGet{T}(out T)"/>.</typeparam>
    /// <param name="value">The value, or the default of <typeparamref name="T"/>.</param>
    /// <returns>Whether the conversion exists and succeeded.</returns>
    public bool TryConvert<T>([MaybeNullWhen(false)] out T value) => MetadataConversion.TryConvert(this, out value);

    /// <summary>Converts the value as <see cref="TryConvert{T}(out T)"/> does.</summary>
    /// <typeparam name="T">As for <see cref="TryGet{T}(out T)"/>.</typeparam>
    /// <param name="fallback">The result when the value cannot be converted.</param>
    /// <returns>The converted value, or <paramref name="fallback"/>.</returns>
    public T ConvertOr<T>(T fallback) => TryConvert<T>(out var value) ? value : fallback;

    /// <inheritdoc/>
    public bool Equals(MetadataValue other)
    {
        if (_kind != other._kind || Bits != other.Bits || _offsetMinutes != other._offsetMinutes)
        {
            return false;
        }

        return Kind switch
        {
            MetadataValueKind.String => Text == other.Text,
            MetadataValueKind.Bytes or MetadataValueKind.Unknown => Bytes.AsSpan().SequenceEqual(other.Bytes),
            _ => true,
        };
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is MetadataValue other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(_kind);
        hash.Add(Bits);
        hash.Add(Text, StringComparer.Ordinal);
        hash.AddBytes(Bytes);
        return hash.ToHashCode();
    }

    /// <summary>
    /// Formats the value for display. Bytes are written as base64, an unknown kind as <c>?</c>, and all other kinds as <see cref="TryConvert{T}(out T)"/>
    /// converts them to text.
    /// </summary>
    /// <returns>The text.</returns>
    public override string ToString() => Kind switch
    {
        MetadataValueKind.Unknown => "?",
        MetadataValueKind.Bytes => Convert.ToBase64String(Bytes),
        _ => ConvertOr(""),
    };

    internal static MetadataValue FromBytes(ReadOnlySpan<byte> value) => new(MetadataValueKind.Bytes, 0, value.ToArray());

    internal static MetadataValue FromUnknown(ReadOnlySpan<byte> encoded) => new(MetadataValueKind.Unknown, 0, encoded.ToArray());

    internal static MetadataValue FromTime(long utcTicks, int offsetMinutes) =>
        new(MetadataValueKind.Time, (ulong)utcTicks, null, (short)offsetMinutes);
}
