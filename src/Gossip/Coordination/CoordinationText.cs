using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Reads names and keys.</summary>
internal static class CoordinationText
{
    /// <summary>
    /// Reads the reader's current field as text. Returns false when the text is too long or not valid UTF-8. The decoder replaces invalid bytes, so
    /// encoding such a name again would give different bytes.
    /// </summary>
    public static bool TryRead(ref WireReader reader, out string text)
    {
        text = "";
        reader.Read(ref text, CoordinationLimits.MaxNameBytes);
        return !reader.Malformed && !text.Contains('\uFFFD', StringComparison.Ordinal);
    }
}
