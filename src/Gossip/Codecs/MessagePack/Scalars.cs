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

    private const int GuidLength = 36; // with hyphens

    private static readonly FrozenDictionary<Type, MessagePackConverter> All = CreateConverters().ToFrozenDictionary(static converter => converter.Type);

    public static MessagePackConverter? Find(Type type) => All.GetValueOrDefault(type);

    private static IEnumerable<MessagePackConverter> CreateConverters() =>
    [
        Of(static (ref MessagePackWriter writer, bool value) => writer.WriteBoolean(value), static (ref MessagePackReader reader) => reader.ReadBoolean()),
        Of(static (ref MessagePackWriter writer, byte value) => writer.WriteInteger((ulong)value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<byte>()),
        Of(static (ref MessagePackWriter writer, sbyte value) => writer.WriteInteger(value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<sbyte>()),
        Of(static (ref MessagePackWriter writer, short value) => writer.WriteInteger(value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<short>()),
        Of(static (ref MessagePackWriter writer, ushort value) => writer.WriteInteger((ulong)value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<ushort>()),
        Of(static (ref MessagePackWriter writer, int value) => writer.WriteInteger(value), static (ref MessagePackReader reader) => reader.ReadInteger<int>()),
        Of(static (ref MessagePackWriter writer, uint value) => writer.WriteInteger((ulong)value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<uint>()),
        Of(static (ref MessagePackWriter writer, long value) => writer.WriteInteger(value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<long>()),
        Of(static (ref MessagePackWriter writer, ulong value) => writer.WriteInteger(value), static (ref MessagePackReader reader) =>
            reader.ReadInteger<ulong>()),
        Of(static (ref MessagePackWriter writer, char value) => writer.WriteInteger((ulong)value), static (ref MessagePackReader reader) =>
            (char)reader.ReadInteger<ushort>()),
        Of(static (ref MessagePackWriter writer, float value) => writer.WriteSingle(value), static (ref MessagePackReader reader) => reader.ReadSingle()),
        Of(static (ref MessagePackWriter writer, double value) => writer.WriteDouble(value), static (ref MessagePackReader reader) => reader.ReadDouble()),
        Of(static (ref MessagePackWriter writer, string value) => writer.WriteString(value), static (ref MessagePackReader reader) => reader.ReadString()),
        Of(static (ref MessagePackWriter writer, byte[] value) => writer.WriteBinary(value), static (ref MessagePackReader reader) =>
            reader.ReadBinary().ToArray()),
        Of(static (ref MessagePackWriter writer, ReadOnlyMemory<byte> value) => writer.WriteBinary(value.Span), static (ref MessagePackReader reader) =>
            (ReadOnlyMemory<byte>)reader.ReadBinary().ToArray()),
        Of(static (ref MessagePackWriter writer, Memory<byte> value) => writer.WriteBinary(value.Span), static (ref MessagePackReader reader) =>
            reader.ReadBinary().ToArray().AsMemory()),
        Of(static (ref MessagePackWriter writer, DateTime value) => writer.WriteTimestamp(value), static (ref MessagePackReader reader) =>
            reader.ReadDateTime()),
        Of<DateTimeOffset>(WriteDateTimeOffset, ReadDateTimeOffset),
        Of(static (ref MessagePackWriter writer, TimeSpan value) => writer.WriteInteger(value.Ticks), static (ref MessagePackReader reader) =>
            new TimeSpan(reader.ReadInteger<long>())),
        Of(static (ref MessagePackWriter writer, DateOnly value) => writer.WriteInteger(value.DayNumber), ReadDate),
        Of(static (ref MessagePackWriter writer, TimeOnly value) => writer.WriteInteger(value.Ticks), ReadTime),
        Of<Guid>(WriteGuid, ReadGuid),
        Of(static (ref MessagePackWriter writer, decimal value) => writer.WriteString(value.ToString(CultureInfo.InvariantCulture)), ReadDecimal),
        Of(static (ref MessagePackWriter writer, Uri value) => writer.WriteString(value.OriginalString), ReadUri),
        CreateTextConverter(Version.Parse),
        CreateTextConverter(IPAddress.Parse),
        CreateTextConverter(IPEndPoint.Parse),
        CreateTextConverter(IPNetwork.Parse),
        CreateTextConverter(static text => Int128.Parse(text, CultureInfo.InvariantCulture)),
        CreateTextConverter(static text => UInt128.Parse(text, CultureInfo.InvariantCulture)),
        CreateTextConverter(static text => BigInteger.Parse(text, CultureInfo.InvariantCulture)),
        CreateTextConverter(NodeId.ParseOrNone),
    ];

    /// <summary>Creates the converter of a type that is written as text.</summary>
    private static ScalarConverter<T> CreateTextConverter<T>(Func<string, T> parse)
        where T : notnull => Of(
            static (ref MessagePackWriter writer, T value) => writer.WriteString(string.Create(CultureInfo.InvariantCulture, $"{value}")),
            (ref MessagePackReader reader) =>
            {
                if (typeof(T) == typeof(NodeId) && reader.NextType == MessagePackType.Map)
                {
                    reader.Skip(); // nodes of version 0.1 write a NodeId as a map that does not contain the id's value, so there is nothing to read
                    return default!;
                }

                var text = reader.ReadString();
                try
                {
                    return text.Length <= MaxTextLength ? parse(text) : throw reader.Error($"the text is too long for {typeof(T)}");
                }
                catch (Exception e) when (e is FormatException or ArgumentException or OverflowException)
                {
                    throw reader.Error($"the text is not a valid {typeof(T)}", e);
                }
            });

    private static ScalarConverter<T> Of<T>(ScalarWriter<T> write, ScalarReader<T> read) => new(write, read);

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

    private static DateOnly ReadDate(ref MessagePackReader reader) =>
        reader.ReadInteger<int>() is var day && day >= DateOnly.MinValue.DayNumber && day <= DateOnly.MaxValue.DayNumber
            ? DateOnly.FromDayNumber(day)
            : throw reader.Error($"{day} is not a valid day number");

    private static TimeOnly ReadTime(ref MessagePackReader reader) =>
        reader.ReadInteger<long>() is var ticks && ticks >= TimeOnly.MinValue.Ticks && ticks <= TimeOnly.MaxValue.Ticks
            ? new TimeOnly(ticks)
            : throw reader.Error($"{ticks} is not a valid time of day");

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

    private static decimal ReadDecimal(ref MessagePackReader reader)
    {
        if (reader.NextType == MessagePackType.Integer)
        {
            return (decimal)reader.ReadInteger<Int128>();
        }

        return reader.ReadString() is { Length: <= MaxTextLength } text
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
    public override void Write(ref MessagePackWriter writer, T value) => write(ref writer, value);

    public override T Read(ref MessagePackReader reader) => read(ref reader);
}
