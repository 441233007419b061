using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Converts a type that has only a JSON converter, by translating that converter's JSON to and from MessagePack.</summary>
internal sealed class JsonValueConverter(JsonTypeInfo info) : MessagePackConverter
{
    private readonly JsonElementConverter _json = new();
    private readonly bool _isOfUser = !UserCode.IsLibrary(info.Converter.GetType());
    private readonly FieldInfo? _onlyField = FindOnlyField(info.Type);

    /// <summary>How many values this thread has written by converters that may hide their content, as by encrypting it.</summary>
    [field: ThreadStatic]
    public static int Hidden { get; private set; }

    internal override Type Type => info.Type;

    internal override bool AcceptsNil => true;

    internal override bool FollowsContract => true;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        var json = JsonSerializer.SerializeToElement(value, info);
        if (_isOfUser && !ShowsAll(json, value))
        {
            Hidden++;
        }

        _json.WriteObject(ref writer, json);
    }

    internal override object ReadObject(ref MessagePackReader reader) =>
        ((JsonElement)_json.ReadObject(ref reader)).Deserialize(info) ?? throw reader.Error($"found nil instead of {info.Type}");

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without its field, a type counts as hidden.")]
    private static FieldInfo? FindOnlyField(Type type)
    {
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return fields.Length == 1 && (type.IsValueType || type.BaseType == typeof(object)) ? fields[0] : null;
    }

    /// <summary>Whether the JSON is just the one field of a value, as for a typed id.</summary>
    private bool ShowsAll(JsonElement json, object value) => value.GetType() == Type
        && _onlyField?.GetValue(value) is (IConvertible or Guid) and var content
        && json.ToString() == Convert.ToString(content, CultureInfo.InvariantCulture);
}
