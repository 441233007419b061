using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.Tables;

/// <summary>Tells the rows on which the cluster itself depends from those of the application.</summary>
internal static partial class LibraryRows
{
    /// <summary>The start of the keys under which the library keeps its own rows in the format of a silo.</summary>
    private const string PlaceholderAddress = "0.0.0.0:0@";

    /// <summary>Matches an IP address, a port and a generation. Orleans writes IPv6 addresses without brackets.</summary>
    [GeneratedRegex("^[^@]+:[0-9]+@-?[0-9]+$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SiloAddress { get; }

    /// <summary>Whether a row is the hidden one, or has the format of Orleans' provider. Replayed logs depend on this, so it must never change.</summary>
    public static bool Contains(string key, ReadOnlySpan<byte> value) =>
        key == TableState.HiddenKey || (key.Contains('@', StringComparison.Ordinal) && RepeatsKey(key, value));

    /// <summary>Whether a row describes a silo.</summary>
    public static bool IsSilo(string key, ReadOnlySpan<byte> value) =>
        RepeatsKey(key, value) && SiloAddress.IsMatch(key) && !key.StartsWith(PlaceholderAddress, StringComparison.Ordinal);

    /// <summary>A silo's row repeats its key after the number of its format. Later formats must keep this, so that their rows are not overlooked.</summary>
    private static bool RepeatsKey(string key, ReadOnlySpan<byte> value) =>
        value is [_, var length, .. var rest] && length <= rest.Length && Ascii.Equals(rest[..length], key);
}
