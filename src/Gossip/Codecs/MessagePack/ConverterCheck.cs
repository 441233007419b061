using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Finds out whether an application's JSON converter shows each field of a value, so that Orleans' form reveals nothing more. Thread-safe.</summary>
internal sealed class ConverterCheck
{
    private readonly Type _type;
    private readonly FieldInfo[] _fields;
    private readonly Lazy<ConverterSample?> _sample;

    public ConverterCheck(JsonTypeInfo info)
    {
        _type = info.Type;
        _fields = FindFields(info.Type);
        _sample = new(() => ConverterSample.Take(info, _fields));
    }

    public bool ShowsAll(JsonElement json, object value)
    {
        if (_fields.Length == 0 || value.GetType() != _type)
        {
            return false;
        }

        var contents = Array.ConvertAll(_fields, field => ConverterSample.SpellingsOf(field.GetValue(value)));
        var parts = ConverterSample.PartsOf(json);
        if (!ConverterSample.HasAll(parts, contents))
        {
            return false;
        }

        var texts = Array.ConvertAll(contents, static spellings => spellings[0]);
        var words = json.ValueKind == JsonValueKind.String ? parts[0].Split(' ') : parts;
        var isEachAWord = Array.TrueForAll(texts, text => words.Contains(text) || parts.Contains(text));
        var hasNothingElse = Array.TrueForAll(words, texts.Contains) || Array.TrueForAll(parts, texts.Contains);
        if (isEachAWord && hasNothingElse)
        {
            return true;
        }

        // The JSON has more than the fields. That can be a label, or ciphertext that contains their digits by chance.
        return _sample.Value switch
        {
            null => isEachAWord,
            { ShowsAll: false } => false,
            var sample => isEachAWord || sample.Predicts(parts, contents),
        };
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without its fields, a type counts as hidden.")]
    private static FieldInfo[] FindFields(Type? type) => type is null
        ? []
        : [.. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly), .. FindFields(type.BaseType)];
}
