using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// Converts metadata values to and from JSON. Strings, booleans and numbers are written as plain JSON values. Kinds that JSON lacks are written as an
/// object that names the kind, such as <c>{"time":"2026-07-30T00:00:00Z"}</c>.
/// </summary>
internal sealed class MetadataValueJsonConverter : JsonConverter<MetadataValue>
{
    private const string UInt64Name = "uint64";
    private const string DoubleName = "double";
    private const string TimeName = "time";
    private const string BytesName = "bytes";
    private const string UnknownName = "unknown";

    public override bool HandleNull => true;

    public override MetadataValue Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        try
        {
            return Read(document.RootElement);
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException or ArgumentException)
        {
            throw new JsonException($"The JSON is not a metadata value: {e.Message}", e);
        }
    }

    public override void Write(Utf8JsonWriter writer, MetadataValue value, JsonSerializerOptions options)
    {
        switch (value.Kind)
        {
            case MetadataValueKind.String:
                writer.WriteStringValue(value.Text);
                return;
            case MetadataValueKind.Boolean:
                writer.WriteBooleanValue(value.Get<bool>());
                return;
            case MetadataValueKind.Int64:
                writer.WriteNumberValue(value.Get<long>());
                return;
            case MetadataValueKind.Double when double.IsFinite(value.Double):
                JsonNumbers.Write(writer, value.Double);
                return;
            case MetadataValueKind.Unknown when value.Bytes.Length == 0:
                writer.WriteNullValue();
                return;
        }

        writer.WriteStartObject();
        switch (value.Kind)
        {
            case MetadataValueKind.UInt64:
                writer.WriteNumber(UInt64Name, value.Bits);
                break;
            case MetadataValueKind.Double:
                writer.WriteString(DoubleName, value.ToString());
                break;
            case MetadataValueKind.Time:
                writer.WriteString(TimeName, TimeText.Format(value.Time));
                break;
            default:
                writer.WriteBase64String(value.Kind == MetadataValueKind.Bytes ? BytesName : UnknownName, value.Bytes);
                break;
        }

        writer.WriteEndObject();
    }

    private static MetadataValue Read(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.String:
                return json.GetString()!;
            case JsonValueKind.True or JsonValueKind.False:
                return json.GetBoolean();
            case JsonValueKind.Number:
                return json.TryGetInt64(out var number) ? (MetadataValue)number : json.GetDouble();
            case JsonValueKind.Object:
                foreach (var property in json.EnumerateObject())
                {
                    switch (property.Name)
                    {
                        case UInt64Name:
                            return property.Value.GetUInt64();
                        case DoubleName:
                            return ((MetadataValue)property.Value.GetString()!).TryConvert<double>(out var special)
                                ? special
                                : throw new FormatException("the text is not a number");
                        case TimeName:
                            return TimeText.TryParse(property.Value.GetString()!, out var time)
                                ? time
                                : throw new FormatException("the text is not a valid time");
                        case BytesName:
                            return property.Value.GetBytesFromBase64();
                        case UnknownName:
                            return MetadataValue.FromUnknown(property.Value.GetBytesFromBase64());
                    }
                }

                return default; // JSON that 0.1 has stored names the kind without the value
            case JsonValueKind.Null:
                return default;
            default:
                throw new FormatException("arrays are not supported");
        }
    }
}
