using System.Collections;
using System.Globalization;
using System.Text.Json;

namespace Gossip.Codecs;

/// <summary>
/// Writes and reads values without a declared type: null, Booleans, numbers, text, bytes and times, and lists and dictionaries of them. It needs no type
/// metadata, so it works in programs where reflection-based serialization is disabled, such as C# scripts.
/// </summary>
internal static class UntypedValueConverter
{
    public static void Write(ref MessagePackWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteNil();
                break;
            case Enum enumValue:
                Write(ref writer, Convert.ChangeType(enumValue, enumValue.GetTypeCode(), CultureInfo.InvariantCulture));
                break;
            case JsonElement json:
                JsonElementConverter.Write(ref writer, json);
                break;
            case var _ when Scalars.Find(value.GetType()) is { } scalar:
                scalar.WriteObject(ref writer, value);
                break;
            case IDictionary map:
                writer.Enter();
                writer.WriteMapHeader(map.Count);
                foreach (DictionaryEntry pair in map)
                {
                    Write(ref writer, pair.Key);
                    Write(ref writer, pair.Value);
                }

                writer.Leave();
                break;
            case IEnumerable sequence:
                writer.Enter();
                object?[] items = [.. sequence];
                writer.WriteArrayHeader(items.Length);
                foreach (var item in items)
                {
                    Write(ref writer, item);
                }

                writer.Leave();
                break;
            default:
                throw new PayloadException(
                    $"{value.GetType()} is not a plain value. "
                    + "Use numbers, text, bytes, times, and lists and dictionaries of them, or encode an object with MessagePayload.From(value).");
        }
    }

    /// <summary>Reads a value. Integer map keys become strings, so that every map is a dictionary with string keys.</summary>
    public static object? Read(ref MessagePackReader reader)
    {
        switch (reader.NextType)
        {
            case MessagePackType.Nil:
                _ = reader.TryReadNil();
                return null;
            case MessagePackType.Array:
                reader.Enter();
                List<object?> list = [];
                for (var left = reader.ReadArrayHeader(); left > 0; left--)
                {
                    list.Add(Read(ref reader));
                }

                reader.Leave();
                return list;
            case MessagePackType.Map:
                reader.Enter();
                Dictionary<string, object?> map = new(StringComparer.Ordinal);
                for (var left = reader.ReadMapHeader(); left > 0; left--)
                {
                    var key = reader.NextType == MessagePackType.Integer
                        ? reader.ReadInteger<Int128>().ToString(CultureInfo.InvariantCulture)
                        : reader.ReadString();
                    map[key] = Read(ref reader);
                }

                reader.Leave();
                return map;
            default:
                return DynamicConverter.ReadScalar(ref reader);
        }
    }

    /// <summary>Converts JSON to the values that <see cref="Read"/> returns.</summary>
    public static object? From(in JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object =>
            json.EnumerateObject()
                .GroupBy(static property => property.Name, StringComparer.Ordinal)
                .ToDictionary(static properties => properties.Key, static properties => From(properties.Last().Value), StringComparer.Ordinal),
        JsonValueKind.Array => json.EnumerateArray().Select(static item => From(item)).ToList(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.Number when json.TryGetInt64(out var number) => number,
        JsonValueKind.Number when json.TryGetUInt64(out var large) => large,
        JsonValueKind.Number => (object)json.GetDouble(),
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => null,
    };
}
