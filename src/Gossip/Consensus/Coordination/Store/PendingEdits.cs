namespace Gossip.Coordination;

/// <summary>The edits of a batch that its <see cref="EntryTree"/> lacks so far, the latest first. The tree then copies each node once. Immutable.</summary>
internal sealed class PendingEdits(EntryEdit latest, PendingEdits? earlier)
{
    /// <summary><see cref="TryFind"/> looks at each edit, so their number is limited.</summary>
    public const int MaxCount = 64;

    private readonly int _hash = latest.Key.GetHashCode(StringComparison.Ordinal);

    public int Count { get; } = 1 + (earlier?.Count ?? 0);

    private EntryEdit Latest => latest;

    private PendingEdits? Earlier => earlier;

    /// <summary>Finds the latest edit of a key. Its entry is null if it is a removal.</summary>
    public bool TryFind(string key, out StoredEntry? entry)
    {
        var hash = key.GetHashCode(StringComparison.Ordinal);
        for (var each = this; each is not null; each = each.Earlier)
        {
            if (each._hash == hash && each.Latest.Key == key)
            {
                entry = each.Latest.Entry;
                return true;
            }
        }

        entry = null;
        return false;
    }

    public EntryTree ApplyTo(EntryTree tree)
    {
        var edits = new EntryEdit[Count];
        var count = 0;
        for (var each = this; each is not null; each = each.Earlier)
        {
            var index = edits.AsSpan(0, count).BinarySearch(new SoughtKey(each.Latest.Key));
            var isOverwritten = index >= 0;
            if (!isOverwritten)
            {
                edits.AsSpan(~index, count - ~index).CopyTo(edits.AsSpan(~index + 1));
                edits[~index] = each.Latest;
                count++;
            }
        }

        return tree.With(edits.AsSpan(0, count));
    }

    private readonly record struct SoughtKey(string Key) : IComparable<EntryEdit>
    {
        public int CompareTo(EntryEdit other) => string.CompareOrdinal(Key, other.Key);
    }
}
