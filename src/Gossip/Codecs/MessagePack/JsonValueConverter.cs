using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Converts a type that has only a JSON converter, by translating that converter's JSON to and from MessagePack.</summary>
internal sealed class JsonValueConverter(JsonTypeInfo info) : MessagePackConverter
{
    private readonly JsonElementConverter _json = new();
    private readonly ConverterCheck? _check = UserCode.IsLibrary(info.Converter.GetType()) ? null : new(info);

    /// <summary>How many values this thread has written by converters that may hide their content, as by encrypting it.</summary>
    [field: ThreadStatic]
    public static int Hidden { get; private set; }

    internal override Type Type => info.Type;

    internal override bool AcceptsNil => true;

    internal override bool FollowsContract => true;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        var json = JsonSerializer.SerializeToElement(value, info);

        // The check may call the converter again, so it runs only if the value also gets Orleans' form.
        var isHarmless = writer.WithHarmlessConverters?.Contains(info.Type) == true || _check is null;
        var isShown = isHarmless || (writer.BesideOrleans is not null && _check!.ShowsAll(json, value));
        if (!isShown)
        {
            Hidden++;
        }

        _json.WriteObject(ref writer, json);
    }

    internal override object ReadObject(ref MessagePackReader reader) =>
        ((JsonElement)_json.ReadObject(ref reader)).Deserialize(info) ?? throw reader.Error($"found nil instead of {info.Type}");
}
