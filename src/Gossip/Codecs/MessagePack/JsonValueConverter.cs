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
    private readonly FieldInfo[] _fields = FindFields(info.Type);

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

    /// <summary>Empty for a type whose base may have further ones.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without its fields, a type counts as hidden.")]
    private static FieldInfo[] FindFields(Type type) =>
        type.IsValueType || type.BaseType == typeof(object) ? type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic) : [];

    private static string[] WordsOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => [.. json.EnumerateObject().Select(static member => member.Value.ToString())],
        JsonValueKind.Array => [.. json.EnumerateArray().Select(static item => item.ToString())],
        _ => [json.ToString(), .. json.ToString().Split(' ')],
    };

    /// <summary>Whether the JSON has each field of a value in plain, as for a typed id or an amount of money.</summary>
    private bool ShowsAll(JsonElement json, object value)
    {
        if (_fields.Length == 0 || value.GetType() != Type)
        {
            return false;
        }

        var words = WordsOf(json);
        return _fields.Select(field => field.GetValue(value)).All(content =>
            content is IConvertible or Guid && words.Contains(Convert.ToString(content, CultureInfo.InvariantCulture), StringComparer.Ordinal));
    }
}
