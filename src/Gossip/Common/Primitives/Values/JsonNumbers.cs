using System.Globalization;
using System.Text.Json;

namespace Gossip.Primitives;

/// <summary>Writes floating-point numbers as JSON. A whole number gets a decimal point, so that it is read back as floating-point, not as an integer.</summary>
internal static class JsonNumbers
{
    /// <summary>Writes a finite number.</summary>
    public static void Write(Utf8JsonWriter writer, double value)
    {
        var text = value.ToString("R", CultureInfo.InvariantCulture);
        writer.WriteRawValue(text.AsSpan().ContainsAny('.', 'E') ? text : text + ".0", skipInputValidation: true);
    }
}
