using System.Globalization;

namespace Gossip.Tables;

/// <summary>Converts between stamps (the table's internal commit counter) and etags (the opaque text that users see).</summary>
internal static class TableEtag
{
    /// <summary>The stamp used for an etag that this library did not create. It matches no commit.</summary>
    public const long InvalidStamp = -1;

    public static string Format(long stamp) => stamp == InvalidStamp ? "?" : stamp.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses an etag. Returns <see cref="InvalidStamp"/> unless the text is in canonical form: "+7" and "07" do not match "7".</summary>
    public static long Parse(string etag)
    {
        ArgumentNullException.ThrowIfNull(etag);
        return long.TryParse(etag, NumberStyles.None, CultureInfo.InvariantCulture, out var stamp) && Format(stamp) == etag ? stamp : InvalidStamp;
    }
}
