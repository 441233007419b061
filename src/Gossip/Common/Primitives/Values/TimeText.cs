using System.Globalization;

namespace Gossip.Primitives;

/// <summary>Writes times as RFC 3339, and parses RFC 3339 and other common formats.</summary>
internal static class TimeText
{
    private const string Rfc3339Utc = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'";
    private const string Rfc3339 = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz";
    private const int MaxFractionDigits = 7; // .NET has ticks of 100 ns

    private static readonly string[] Formats = [Rfc3339Utc, Rfc3339, "r", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-dd"];

    public static string Format(DateTimeOffset time) =>
        time.ToString(time.Offset == TimeSpan.Zero ? Rfc3339Utc : Rfc3339, CultureInfo.InvariantCulture);

    public static bool TryParse(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(TruncateFraction(text), Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);

    // Other programming languages write nanoseconds, but .NET parses at most seven fractional digits.
    private static string TruncateFraction(string text)
    {
        var point = text.IndexOf('.', StringComparison.Ordinal);
        if (point < 0)
        {
            return text;
        }

        var end = point + 1;
        while (end < text.Length && char.IsAsciiDigit(text[end]))
        {
            end++;
        }

        var keep = Math.Min(end, point + 1 + MaxFractionDigits);
        return text.Remove(keep, end - keep);
    }
}
