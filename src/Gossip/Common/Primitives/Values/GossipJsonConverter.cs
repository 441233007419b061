using System.Collections.Frozen;
using System.ComponentModel;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// Converts node ids, metadata values, IP addresses, endpoints and networks to and from JSON. These types would not round-trip through their public
/// properties alone. The library applies this converter with attributes, so you do not need to register it. It is public because source-generated
/// serializers call it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Advanced)]
public sealed class GossipJsonConverter : JsonConverterFactory
{
    private static readonly FrozenDictionary<Type, JsonConverter> Converters = new JsonConverter[]
    {
        new TextJsonConverter<NodeId>(NodeId.ParseOrNone),
        new TextJsonConverter<IPAddress>(IPAddress.Parse),
        new TextJsonConverter<IPEndPoint>(IPEndPoint.Parse),
        new TextJsonConverter<IPNetwork>(IPNetwork.Parse),
        new MetadataValueJsonConverter(),
    }.ToFrozenDictionary(static converter => converter.Type!);

    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) => Converters.ContainsKey(typeToConvert);

    /// <inheritdoc/>
    public override JsonConverter? CreateConverter(Type typeToConvert, JsonSerializerOptions options) => Converters.GetValueOrDefault(typeToConvert);

    /// <summary>Converts values to and from text, including dictionary keys.</summary>
    private sealed class TextJsonConverter<T>(Func<string, T> parse) : JsonConverter<T>
        where T : notnull
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            return Parse(
                reader.TokenType == JsonTokenType.String
                    ? reader.GetString()!
                    : throw new JsonException($"Expected a JSON string for {typeof(T)}, but found {reader.TokenType}."));
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Parse(reader.GetString()!);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WritePropertyName(value.ToString()!);

        private T Parse(string text)
        {
            try
            {
                return parse(text);
            }
            catch (FormatException e)
            {
                throw new JsonException(e.Message, e);
            }
        }
    }
}
