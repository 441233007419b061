using System.Globalization;

namespace Gossip.Primitives;

/// <summary>Writes the compound properties of exceptions as text. Other versions read it, so add a record's new parts at its end.</summary>
internal static class ExceptionText
{
    public static string Of(int number) => number.ToString(CultureInfo.InvariantCulture);

    public static string Of(NodeInstance node) => string.Create(CultureInfo.InvariantCulture, $"{node.Id}@{node.Generation:x}");

    public static int ToNumber(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    public static NodeInstance ToInstance(string text) => text.Split('@') is [var id, var generation]
        ? new NodeInstance(NodeId.ParseOrNone(id), ulong.Parse(generation, NumberStyles.HexNumber, CultureInfo.InvariantCulture))
        : default;

    /// <summary>Writes each part after its length, as in <c>3:one5:three</c>, so that a part can hold any text, also another list.</summary>
    public static string Join(IEnumerable<string> parts) => string.Concat(parts.Select(static part => $"{Of(part.Length)}:{part}"));

    public static string[] Split(string text)
    {
        var parts = new List<string>();
        var end = 0;
        while (end < text.Length)
        {
            var colon = text.IndexOf(':', end);
            end = colon + 1 + ToNumber(text[end..colon]);
            parts.Add(text[(colon + 1)..end]);
        }

        return [.. parts];
    }
}
