using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Converts a union, or a type that has only a JSON converter, by translating its JSON to and from MessagePack.</summary>
internal sealed class JsonValueConverter(JsonTypeInfo info) : MessagePackConverter
{
    internal override Type Type => info.Type;

    internal override bool AcceptsNil => true;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        using var json = JsonSerializer.SerializeToDocument(value, info);
        JsonElementConverter.Write(ref writer, json.RootElement);
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        using var json = PayloadBuffer.Rent();
        JsonElementConverter.Read(ref reader, json);
        return JsonSerializer.Deserialize(json.Written.Span, info) ?? throw reader.Error($"found nil instead of {info.Type}");
    }
}
