using System.Buffers.Text;
using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using System.Numerics;

namespace Gossip.Codecs;

/// <summary>
/// The converters for simple .NET types, such as numbers, strings and times. Where MessagePack allows several representations, they use the same one as
/// MessagePack-CSharp.
/// </summary>
internal static class Scalars
{
    /// <summary>
    /// The maximum length of a string that is parsed into a number, a version or an address. It is generous, because other writers may pad numbers with zeros.
    /// A limit is needed because the time to parse a number grows faster than its number of digits.
    /// </summary>
    private const int MaxTextLength = 1024;

    /// <summary>The same for a <see cref="BigInteger"/>. It holds 65 536 bits.</summary>
    private const int MaxDigits = 20_000;

    private const int GuidLength = 36; // with hyphens
    private const int DecimalLength = 31; // 29 digits, a sign and a point

    private static readonly FrozenDictionary<Type, MessagePackConverter> All = CreateConverters().ToFrozenDictionary(static converter => converter.Type);

    public static MessagePackConverter? Find(Type type) => All.GetValueOrDefault(type);

    private static IEnumerable<MessagePackConverter> CreateConverters() =>
    [
        Of<bool>(static (ref writer, value) => writer.WriteBoolean(value), static (ref reader) => reader.ReadBoolean()),
        Of<byte>(static (ref writer, value) => writer.WriteInteger((ulong)value), static (ref reader) => reader.ReadInteger<byte>()),
        Of<sbyte>(static (ref writer, value) => writer.WriteInteger(value), static (ref reader) => reader.ReadInteger<sbyte>()),
        Of<short>(static (ref writer, value) => writer.WriteInteger(value), static (ref reader) => reader.ReadInteger<short>()),
        Of<ushort>(static (ref writer, value) => writer.WriteInteger((ulong)value), static (ref reader) => reader.ReadInteger<ushort>()),
        Of<int>(static (ref writer, value) => writer.WriteInteger(value), static (ref reader) => reader.ReadInteger<int>()),
        Of<uint>(static (ref writer, value) => writer.WriteInteger((ulong)value), static (ref reader) => reader.ReadInteger<uint>()),
        Of<long>(static (ref writer, value) => writer.WriteInteger(value), static (ref reader) => reader.ReadInteger<long>()),
        Of<ulong>(static (ref writer, value) => writer.WriteInteger(value), static (ref reader) => reader.ReadInteger<ulong>()),
        Of<char>(static (ref writer, value) => writer.WriteInteger((ulong)value), static (ref reader) => (char)reader.ReadInteger<ushort>()),
        Of<float>(static (ref writer, value) => writer.WriteSingle(value), static (ref reader) => reader.ReadSingle()),
        Of<double>(static (ref writer, value) => writer.WriteDouble(value), static (ref reader) => reader.ReadDouble()),
        Of<string>(static (ref writer, value) => writer.WriteString(value), static (ref reader) => reader.ReadString()),
        Of<byte[]>(static (ref writer, value) => writer.WriteBinary(value), static (ref reader) => reader.ReadBinary().ToArray()),
        Of<ReadOnlyMemory<byte>>(static (ref writer, value) => writer.WriteBinary(value.Span), static (ref reader) => reader.ReadBinary().ToArray()),
        Of<Memory<byte>>(static (ref writer, value) => writer.WriteBinary(value.Span), static (ref reader) => reader.ReadBinary().ToArray().AsMemory()),
        Of<DateTime>(static (ref writer, value) => writer.WriteTimestamp(value), static (ref reader) => reader.ReadDateTime()),
        Of<DateTimeOffset>(WriteDateTimeOffset, ReadDateTimeOffset),
        Of<TimeSpan>(static (ref writer, value) => writer.WriteInteger(value.Ticks), static (ref reader) => new TimeSpan(reader.ReadInteger<long>())),
        Of<DateOnly>(static (ref writer, value) => writer.WriteInteger(value.DayNumber), ReadDate),
        Of<TimeOnly>(static (ref writer, value) => writer.WriteInteger(value.Ticks), ReadTime),
        Of<Guid>(WriteGuid, ReadGuid),
        Of<decimal>(WriteDecimal, ReadDecimal),
        CreateDecimalConverter<Decimal32>(),
        CreateDecimalConverter<Decimal64>(),
        CreateDecimalConverter<Decimal128>(),
        Of<Uri>(static (ref writer, value) => writer.WriteString(value.OriginalString), ReadUri),
        CreateTextConverter(Version.Parse),
        CreateTextConverter(IPAddress.Parse),
        CreateTextConverter(IPEndPoint.Parse),
        CreateTextConverter(IPNetwork.Parse),
        CreateTextConverter(static text => Int128.Parse(text, CultureInfo.InvariantCulture)),
        CreateTextConverter(static text => UInt128.Parse(text, CultureInfo.InvariantCulture)),
        Of<BigInteger>(WriteBigInteger, CreateTextConverter(static text => BigInteger.Parse(text, CultureInfo.InvariantCulture), MaxDigits).Read),
        CreateTextConverter(NodeId.ParseOrNone),
    ];

    /// <summary>Writes text, because a floating-point number would be rounded. Release 0.12 has stored these types as numbers.</summary>
    private static ScalarConverter<T> CreateDecimalConverter<T>()
        where T : struct, INumberBase<T>
    {
        var asText = CreateTextConverter(Parse);
        return Of<T>(asText.Write, (ref reader) => reader.NextType switch
        {
            MessagePackType.Integer => Parse(reader.ReadInteger<Int128>().ToString(CultureInfo.InvariantCulture)),
            MessagePackType.Float => Parse(reader.ReadDouble().ToString(CultureInfo.InvariantCulture)),
            _ => asText.Read(ref reader),
        });

        static T Parse(string text) => T.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
    }

    /// <summary>Creates the converter of a type that is written as text.</summary>
    private static ScalarConverter<T> CreateTextConverter<T>(Func<string, T> parse, int maxLength = MaxTextLength)
        where T : notnull => Of(
            static (ref MessagePackWriter writer, T value) => writer.WriteString(string.Create(CultureInfo.InvariantCulture, $"{value}")),
            (ref MessagePackReader reader) =>
            {
                var text = reader.ReadString();
                try
                {
                    return text.Length <= maxLength ? parse(text) : throw reader.Error($"the text is too long for {typeof(T)}");
                }
                catch (Exception e) when (e is FormatException or ArgumentException or OverflowException)
                {
                    throw reader.Error($"the text is not a valid {typeof(T)}", e);
                }
            });

    private static ScalarConverter<T> Of<T>(ScalarWriter<T> write, ScalarReader<T> read) => new(write, read);

    private static void WriteBigInteger(ref MessagePackWriter writer, BigInteger value)
    {
        var text = value.ToString(CultureInfo.InvariantCulture);
        var limit = writer.Options.HasFlag(EncodingOptions.HasOrleansForm) ? MaxTextLength : MaxDigits;
        writer.WriteString(text.Length <= limit ? text : throw new PayloadException($"A BigInteger has more than {limit} digits. Use its bytes instead."));
    }

    /// <summary>Writes the local time as if it were UTC, and its offset in minutes, so that both are kept.</summary>
    private static void WriteDateTimeOffset(ref MessagePackWriter writer, DateTimeOffset value)
    {
        writer.WriteArrayHeader(2);
        writer.WriteTimestamp(DateTime.SpecifyKind(value.DateTime, DateTimeKind.Utc));
        writer.WriteInteger(value.TotalOffsetMinutes);
    }

    private static DateTimeOffset ReadDateTimeOffset(ref MessagePackReader reader)
    {
        if (reader.NextType == MessagePackType.Extension)
        {
            return new DateTimeOffset(reader.ReadDateTime()); // some writers send a plain timestamp, without an offset
        }

        if (reader.ReadArrayHeader() != 2)
        {
            throw reader.Error("a time with an offset must be an array of two elements");
        }

        var localTime = DateTime.SpecifyKind(reader.ReadDateTime(), DateTimeKind.Unspecified);
        var minutes = reader.ReadInteger<short>();
        try
        {
            return new DateTimeOffset(localTime, TimeSpan.FromMinutes(minutes));
        }
        catch (ArgumentException e)
        {
            throw reader.Error($"{localTime:O} with {minutes} minutes of offset is not a valid time", e);
        }
    }

    private static DateOnly ReadDate(ref MessagePackReader reader)
    {
        var day = reader.ReadInteger<int>();
        var isValid = day >= DateOnly.MinValue.DayNumber && day <= DateOnly.MaxValue.DayNumber;
        return isValid ? DateOnly.FromDayNumber(day) : throw reader.Error($"{day} is not a valid day number");
    }

    private static TimeOnly ReadTime(ref MessagePackReader reader)
    {
        var ticks = reader.ReadInteger<long>();
        var isValid = ticks >= TimeOnly.MinValue.Ticks && ticks <= TimeOnly.MaxValue.Ticks;
        return isValid ? new TimeOnly(ticks) : throw reader.Error($"{ticks} is not a valid time of day");
    }

    private static void WriteGuid(ref MessagePackWriter writer, Guid value)
    {
        Span<byte> text = stackalloc byte[GuidLength];
        _ = value.TryFormat(text, out _);
        writer.WriteUtf8(text);
    }

    private static Guid ReadGuid(ref MessagePackReader reader)
    {
        var text = reader.ReadUtf8();
        return text.Length == GuidLength && Utf8Parser.TryParse(text, out Guid value, out var length) && length == GuidLength
            ? value
            : throw reader.Error("the text is not a UUID with hyphens");
    }

    private static void WriteDecimal(ref MessagePackWriter writer, decimal value)
    {
        Span<byte> text = stackalloc byte[DecimalLength];
        _ = value.TryFormat(text, out var length, format: default, CultureInfo.InvariantCulture);
        writer.WriteUtf8(text[..length]);
    }

    private static decimal ReadDecimal(ref MessagePackReader reader)
    {
        if (reader.NextType == MessagePackType.Integer)
        {
            return (decimal)reader.ReadInteger<Int128>();
        }

        return reader.ReadUtf8() is { Length: <= MaxTextLength } text
            && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw reader.Error("the text is not a decimal number");
    }

    private static Uri ReadUri(ref MessagePackReader reader) =>
        Uri.TryCreate(reader.ReadString(), UriKind.RelativeOrAbsolute, out var value) ? value : throw reader.Error("the text is not a URI");
}

internal delegate void ScalarWriter<in T>(ref MessagePackWriter writer, T value);

internal delegate T ScalarReader<out T>(ref MessagePackReader reader);

/// <summary>Converts a type to and from a single MessagePack value.</summary>
internal sealed class ScalarConverter<T>(ScalarWriter<T> write, ScalarReader<T> read) : MessagePackConverter<T>
{
    internal override ConverterKind ConverterKind => ConverterKind.Scalar;

    public override void Write(ref MessagePackWriter writer, T value) => write(ref writer, value);

    public override T Read(ref MessagePackReader reader) => read(ref reader);
}
