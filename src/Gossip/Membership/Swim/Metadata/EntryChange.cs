using System.Collections.Immutable;

namespace Gossip.Swim;

/// <summary>The values in which two states of a <see cref="MetadataSet"/> differ. It updates the sorted tags and maps without sorting them again.</summary>
internal readonly record struct EntryChange(List<MetadataEntry> Removed, List<MetadataEntry> Added)
{
    /// <summary>Compares two arrays that are in the order of stamps.</summary>
    public static EntryChange Between(MetadataEntry[] before, MetadataEntry[] after)
    {
        var change = new EntryChange([], []);
        var next = 0;
        foreach (var entry in before)
        {
            for (; next < after.Length && after[next].Stamp < entry.Stamp; next++)
            {
                change.Added.Add(after[next]);
            }

            if (next < after.Length && after[next] == entry)
            {
                next++;
            }
            else
            {
                change.Removed.Add(entry);
            }
        }

        change.Added.AddRange(after.AsSpan(next));
        return change;
    }

    /// <summary>Returns the same object if the tags stay the same.</summary>
    public ImmutableSortedSet<string> ApplyTo(ImmutableSortedSet<string> tags)
    {
        var added = Live(Added, MetadataKind.Tag).Select(static entry => entry.Key);
        var removed = Live(Removed, MetadataKind.Tag).Select(static entry => entry.Key);
        return tags.Except(removed.Except(added, StringComparer.Ordinal)).Union(added.Where(tag => !tags.Contains(tag)));
    }

    /// <summary>Returns the same object if its entries stay the same.</summary>
    public MetadataMap ApplyTo(MetadataMap map, MetadataKind kind) => map.With(Live(Added, kind), Live(Removed, kind));

    private static IEnumerable<MetadataEntry> Live(List<MetadataEntry> entries, MetadataKind kind) =>
        entries.Where(entry => entry.Kind == kind && !entry.IsTombstone);
}
