using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// Writes the exception in a result as its type and its message, because JSON cannot write an exception that was thrown. The library applies this converter
/// with attributes. It is public because source-generated serializers call it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ErrorJsonConverter : JsonConverterFactory
{
    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(Exception) || typeToConvert == typeof(GossipException);

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        typeToConvert == typeof(Exception) ? new Converter<Exception>() : new Converter<GossipException>();

    private sealed class Converter<T> : JsonConverter<T>
        where T : Exception
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonElement.ParseValue(ref reader) is { ValueKind: JsonValueKind.Object } error && error.TryGetProperty(Name("Message", options), out var message)
                ? new GossipException(message.ToString()) as T
                : throw new JsonException("Expected an object with a message for an exception.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            writer.WriteStartObject();
            writer.WriteString(Name("Type", options), value.GetType().Name);
            writer.WriteString(Name("Message", options), value.Message);
            writer.WriteEndObject();
        }

        private static string Name(string name, JsonSerializerOptions options) => options.PropertyNamingPolicy?.ConvertName(name) ?? name;
    }
}
