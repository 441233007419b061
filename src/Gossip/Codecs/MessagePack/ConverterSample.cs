using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>What a JSON converter writes for a made-up value. Its fields hold markers, which are too long to appear in ciphertext by chance.</summary>
/// <param name="written">The parts of the JSON.</param>
/// <param name="markers">The spellings of each field's marker.</param>
internal sealed class ConverterSample(string[] written, string[][] markers)
{
    private const int FirstMarker = 1_928_374_651;

    /// <summary>Whether the JSON has each marker, perhaps with separators between its digits.</summary>
    public bool ShowsAll { get; } = HasAll(Array.ConvertAll(written, static part => string.Concat(part.Where(char.IsLetterOrDigit))), markers);

    /// <summary>Returns null if a field cannot hold a marker, or the converter refuses the value.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The application has created a value of this type.")]
    public static ConverterSample? Take(JsonTypeInfo info, FieldInfo[] fields)
    {
        var markers = fields.Select(static (field, index) => MarkerOf(field.FieldType, FirstMarker + index)).ToArray();
        if (Array.Exists(markers, static marker => marker is null))
        {
            return null;
        }

        try
        {
            var value = RuntimeHelpers.GetUninitializedObject(info.Type);
            foreach (var (field, marker) in fields.Zip(markers))
            {
                field.SetValue(value, marker);
            }

            return new(PartsOf(JsonSerializer.SerializeToElement(value, info)), Array.ConvertAll(markers, SpellingsOf));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Lists the plain texts of a field's content, the usual one first. Empty for content that has none.</summary>
    public static string[] SpellingsOf(object? content) => content switch
    {
        Guid id => [id.ToString("D"), id.ToString("N"), id.ToString("D").ToUpperInvariant(), id.ToString("N").ToUpperInvariant()],
        IConvertible simple => [simple.ToString(CultureInfo.InvariantCulture)],
        _ => [],
    };

    public static string[] PartsOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => [.. json.EnumerateObject().Select(static member => member.Value.ToString())],
        JsonValueKind.Array => [.. json.EnumerateArray().Select(static item => item.ToString())],
        _ => [json.ToString()],
    };

    /// <summary>Whether each field's content appears in the parts, in one of its spellings.</summary>
    public static bool HasAll(string[] parts, string[][] contents)
    {
        return Array.TrueForAll(contents, spellings => Array.Exists(spellings, IsInAPart));

        bool IsInAPart(string text) => Array.Exists(parts, part => part.Contains(text, StringComparison.Ordinal));
    }

    /// <summary>Whether a value's JSON is the sample's, with the value's contents in place of the markers. Then it cannot contain ciphertext.</summary>
    public bool Predicts(string[] parts, string[][] contents)
    {
        var predicted = string.Join('\n', written);
        foreach (var (marker, content) in markers.Zip(contents).SelectMany(static field => field.First.Zip(field.Second)))
        {
            predicted = predicted.Replace(marker, content, StringComparison.Ordinal);
        }

        return WithoutPadding(predicted) == WithoutPadding(string.Join('\n', parts));
    }

    private static object? MarkerOf(Type type, int number) => Type.GetTypeCode(type) switch
    {
        _ when type.IsEnum => null,
        _ when type == typeof(Guid) => new Guid(number, 0x5a6b, 0x4c7d, 0x8e, 0x9f, 0xa1, 0xb2, 0xc3, 0xd4, 0xe5, 0xf6),
        TypeCode.Int32 or TypeCode.UInt32 or TypeCode.Int64 or TypeCode.UInt64 or TypeCode.Double or TypeCode.Decimal or TypeCode.String =>
            Convert.ChangeType(number, type, CultureInfo.InvariantCulture),
        _ => null,
    };

    /// <summary>Removes the zeros that lead a number, as in "SKU-0042".</summary>
    private static string WithoutPadding(string text)
    {
        var kept = new StringBuilder(text.Length);
        foreach (var letter in text)
        {
            var isWithinNumber = kept.Length > 0 && char.IsAsciiDigit(kept[^1]);
            if (letter != '0' || isWithinNumber)
            {
                kept.Append(letter);
            }
        }

        return kept.ToString();
    }
}
