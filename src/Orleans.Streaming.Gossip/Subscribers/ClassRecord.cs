using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>A stored note that a program has a class with an implicit subscription. Its key is a hash of it, so two writers never disagree.</summary>
/// <param name="Class">Orleans' name of the class.</param>
/// <param name="Pattern">Orleans' description of the namespaces that it subscribes to.</param>
/// <param name="Program">The program, with its tags. Null for a silo of 0.14, which writes no record itself.</param>
/// <param name="Type">The name of the class in .NET, with its assembly. Null in the same case.</param>
internal sealed record ClassRecord(string Class, string Pattern, string? Program = null, string? Type = null)
{
    public static string PrefixOf(string provider) => $"orleans/stream-classes/{Uri.EscapeDataString(provider)}/";

    /// <summary>Returns null for an entry that is no record.</summary>
    public static ClassRecord? TryRead(ReadOnlySpan<byte> value)
    {
        try
        {
            return JsonSerializer.Deserialize(value, ClassRecordJson.Default.ClassRecord) is { Class: not null, Pattern: not null } record ? record : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, ClassRecordJson.Default.ClassRecord);

    public string KeyIn(string provider) => PrefixOf(provider) + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(ToJson())), 0, 8);

    public bool HasSubscriptionOf(ClassRecord other) => Class == other.Class && Pattern == other.Pattern;
}

[JsonSerializable(typeof(ClassRecord))]
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed partial class ClassRecordJson : JsonSerializerContext;
