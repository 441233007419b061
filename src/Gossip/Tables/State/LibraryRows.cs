using System.Text;

namespace Gossip.Tables;

/// <summary>Tells the rows on which the cluster itself depends from those of the application.</summary>
internal static class LibraryRows
{
    /// <summary>Whether a row is the hidden one, or one of Orleans' provider. The latter repeats its key, a silo's address, after one byte.</summary>
    public static bool Contains(string key, ReadOnlySpan<byte> value) => key == TableState.HiddenKey
        || (key.Contains('@', StringComparison.Ordinal) && value is [_, var length, .. var rest] && length <= rest.Length && Ascii.Equals(rest[..length], key));
}
