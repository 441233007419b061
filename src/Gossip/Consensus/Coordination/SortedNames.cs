using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>Searches a set of names in ordinal order, without visiting the names that do not match.</summary>
internal static class SortedNames
{
    public static ImmutableSortedSet<string> Empty { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Gets the names that are not before a given one, in order.</summary>
    public static IEnumerable<string> From(this ImmutableSortedSet<string> names, string first)
    {
        var index = names.IndexOf(first);
        for (var i = index < 0 ? ~index : index; i < names.Count; i++)
        {
            yield return names[i];
        }
    }

    /// <summary>Gets the names that a key starts with, the longest first.</summary>
    public static IEnumerable<string> PrefixesOf(this ImmutableSortedSet<string> names, string key)
    {
        // A prefix of the key that sorts before another name is also a prefix of that name. So each step shortens the text that can still match.
        for (var length = key.Length; length >= 0;)
        {
            var index = names.IndexOf(key[..length]);
            var nearest = index < 0 ? ~index - 1 : index;
            if (nearest < 0)
            {
                yield break;
            }

            var name = names[nearest];
            length = key.AsSpan(0, length).CommonPrefixLength(name);
            if (length == name.Length)
            {
                yield return name;
                length--;
            }
        }
    }
}
