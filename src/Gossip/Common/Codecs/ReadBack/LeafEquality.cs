using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.Codecs;

/// <summary>Compares objects that have no parts. Only code of .NET and of other serializers runs.</summary>
internal static class LeafEquality
{
    /// <summary>Returns null for an object that has parts.</summary>
    /// <param name="original">The value.</param>
    /// <param name="copy">Its copy.</param>
    /// <param name="layout">The layout of the value.</param>
    /// <param name="isLenient">Whether trailing zeros may change.</param>
    public static bool? AreEqual(object original, object copy, ValueLayout layout, bool isLenient) => (original, copy) switch
    {
        (string text, string other) => IsSameText(text, other),
        (char letter, char other) => IsSameText($"{letter}", $"{other}"),
        (DateTime time, DateTime other) => (time, time.Kind) == (other, other.Kind),
        (DateTimeOffset time, DateTimeOffset other) => time.EqualsExact(other),
        (decimal number, decimal other) when isLenient => number == other,
        (decimal number, decimal other) => (number, number.Scale) == (other, other.Scale),
        (Uri uri, Uri other) => IsSameText(uri.OriginalString, other.OriginalString),
        (Regex regex, Regex other) => ($"{regex}", regex.Options) == ($"{other}", other.Options),
        _ when layout.IsEquatable => original.Equals(copy),
        (byte[] bytes, byte[] other) => bytes.AsSpan().SequenceEqual(other),
        (JsonElement { ValueKind: JsonValueKind.Undefined }, JsonElement) => true,
        (JsonElement json, JsonElement other) => JsonElement.DeepEquals(json, other),
        (JsonDocument json, JsonDocument other) => JsonElement.DeepEquals(json.RootElement, other.RootElement),
        (JsonNode json, JsonNode other) => JsonElement.DeepEquals(JsonElement.Parse(json.ToJsonString()), JsonElement.Parse(other.ToJsonString())),
        _ when layout.IsDocument => IsSameText($"{original}", $"{copy}"),
        _ => null,
    };

    /// <summary>Gets a text as a grain call delivers it: with the replacement character in place of half a surrogate pair.</summary>
    public static string AsDelivered(string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;

    private static bool IsSameText(string text, string copy) => text == copy || AsDelivered(text) == copy;
}
