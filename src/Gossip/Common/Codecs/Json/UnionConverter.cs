using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>
/// Converts a union with several cases that are objects, which System.Text.Json cannot tell apart. Such a case is written as an object whose only member
/// has the case's name. The other cases, and a union with a classifier, are left to System.Text.Json.
/// </summary>
/// <param name="plain">The options without this converter.</param>
internal sealed class UnionConverter(JsonSerializerOptions plain) : JsonConverter<object>
{
    /// <summary>A union that was never set is null.</summary>
    public override bool HandleNull => true;

    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAssignableTo(typeof(IUnion))
        && plain.TryGetTypeInfo(typeToConvert, out var union)
        && union is { Kind: JsonTypeInfoKind.Union, TypeClassifier: null }
        && ObjectCasesOf(union).Count() > 1;

    public override void Write(Utf8JsonWriter writer, object? value, JsonSerializerOptions options)
    {
        if (value is null)
        {
            writer.WriteNullValue();
            return;
        }

        var union = plain.GetTypeInfo(value.GetType());
        var (type, content) = union.UnionDeconstructor!(value);
        if (ObjectCasesOf(union).FirstOrDefault(each => each.Type == type) is not { } chosen)
        {
            JsonSerializer.Serialize(writer, value, union);
            return;
        }

        writer.WriteStartObject();
        writer.WritePropertyName(NameOf(chosen));
        JsonSerializer.Serialize(writer, content, options.GetTypeInfo(chosen.Type));
        writer.WriteEndObject();
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A structure needs no constructor.")]
    public override object? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var union = plain.GetTypeInfo(typeToConvert);
        if (reader.TokenType == JsonTokenType.Null && !union.UnionCases.Any(static each => each.IsNullable))
        {
            return typeToConvert.IsValueType ? RuntimeHelpers.GetUninitializedObject(typeToConvert) : null;
        }

        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return JsonSerializer.Deserialize(ref reader, union);
        }

        reader.Read();
        var name = reader.GetString();
        var chosen = ObjectCasesOf(union).FirstOrDefault(each => NameOf(each) == name) ?? throw new JsonException(
            $"{typeToConvert} has no case '{name}'. If that was renamed, mark it with [JsonDerivedType(typeof(NewName), \"OldName\")].");
        var content = JsonSerializer.Deserialize(ref reader, options.GetTypeInfo(chosen.Type));
        reader.Read();
        return union.UnionConstructor!(chosen.Type, content);
    }

    private static string NameOf(JsonTypeInfo info) =>
        info.Type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false)
            .FirstOrDefault(each => each.DerivedType == info.Type)?.TypeDiscriminator?.ToString()
            ?? TypeNames.InSource(info.Type);

    private IEnumerable<JsonTypeInfo> ObjectCasesOf(JsonTypeInfo union) => union.UnionCases.Select(each => plain.GetTypeInfo(each.CaseType))
        .Where(static info => info.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary);
}
