using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace Gossip.Coordination;

/// <summary>The entries of the store and the log of their recent changes. Immutable.</summary>
internal sealed record StoreEntries
{
    /// <summary>The length of <see cref="long.MinValue"/> as text. No other 64-bit integer is longer.</summary>
    public const int MaxDigits = 20;

    public static StoreEntries Empty { get; } = new();

    public EntryTree Entries => Pending?.ApplyTo(Tree) ?? Tree;

    /// <summary>
    /// An index of the entries with a time to live, ordered by expiry time. The index is computed from <see cref="Entries"/>, so it is not stored.
    /// </summary>
    public ImmutableSortedSet<EntryIndexKey> Expiring { get; init; } = [];

    /// <summary>
    /// An index of the entries that are removed when a lock or a lease ends. The index is computed from <see cref="Entries"/>, so it is not stored.
    /// </summary>
    public ImmutableSortedSet<EntryIndexKey> Bound { get; init; } = [];

    /// <summary>The size of the entries in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it.</summary>
    public int Bytes { get; init; }

    public ShareIndex Shares { get; init; } = ShareIndex.Empty;

    public ChangeLog Log { get; init; } = ChangeLog.Empty;

    private EntryTree Tree { get; init; } = EntryTree.Empty;

    /// <summary>The edits since <see cref="EndBatch"/>.</summary>
    private PendingEdits? Pending { get; init; }

    public static int SizeOf(StoredEntry entry) =>
        CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(entry.Key) + entry.Value.Length + entry.Unknown.Length;

    public StoredEntry? Find(string key) => Pending is not null && Pending.TryFind(key, out var entry) ? entry : Tree.Find(key);

    /// <summary>Lists the entries in ordinal order, beginning with the first whose key is not below the given one.</summary>
    public IEnumerable<StoredEntry> From(string key) => Entries.From(key);

    /// <summary>Lists the entries whose keys start with a prefix, in ordinal order.</summary>
    public IEnumerable<StoredEntry> List(string prefix) => From(prefix).TakeWhile(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Writes an entry.</summary>
    public StoreEntries Put(StoredEntry entry) => Change(new StoredChange(entry.Version, entry.Key, entry), Find(entry.Key));

    /// <summary>Removes an entry, if it exists.</summary>
    public StoreEntries Remove(string key, long version) => Find(key) is { } entry ? Change(new StoredChange(version, key, Entry: null), entry) : this;

    /// <summary>Writes and removes entries that were saved, and leaves the log as it is. Returns null if two edits have the same key.</summary>
    public StoreEntries? Load(EntryEdit[] edits)
    {
        Array.Sort(edits, static (one, other) => string.CompareOrdinal(one.Key, other.Key));
        var loaded = this;
        for (var i = 0; i < edits.Length; i++)
        {
            if (i > 0 && edits[i].Key == edits[i - 1].Key)
            {
                return null;
            }

            loaded = loaded.Replace(Find(edits[i].Key), edits[i].Entry, Tree, Pending, Log);
        }

        return loaded with { Tree = Entries.With(edits), Pending = null };
    }

    /// <summary>Does the work that the changes of a batch share.</summary>
    public StoreEntries EndBatch()
    {
        var settled = Pending is null ? this : this with { Tree = Entries, Pending = null };
        var log = Log.Trim(settled);
        return ReferenceEquals(log, Log) ? settled : settled with { Log = log };
    }

    /// <summary>Removes the entries whose time to live has ended.</summary>
    public StoreEntries Expire(TimeSpan clock, long version)
    {
        var remaining = this;
        while (!remaining.Expiring.IsEmpty && remaining.Expiring[0] is var (expires, key) && expires <= clock.Ticks)
        {
            remaining = remaining.Remove(key, version);
        }

        return remaining;
    }

    /// <summary>Removes the entries that are bound to the given fencing token or lease number.</summary>
    public StoreEntries RemoveBoundTo(long number, long version)
    {
        var remaining = this;
        var first = Bound.IndexOf(new EntryIndexKey(number, ""));
        for (var i = first < 0 ? ~first : first; i < Bound.Count && Bound[i].Number == number; i++)
        {
            remaining = remaining.Remove(Bound[i].Key, version);
        }

        return remaining;
    }

    /// <summary>
    /// Adds an amount to the integer in an entry. A missing entry counts as 0. Returns null if the entry is not an integer, or if the sum would overflow.
    /// </summary>
    public static long? ComputeSum(StoredEntry? entry, long amount)
    {
        if (entry is null)
        {
            return amount;
        }

        if (entry.Kind != PayloadKind.Text || entry.Value.Length > MaxDigits)
        {
            return null;
        }

        Span<char> text = stackalloc char[MaxDigits];
        if (!Encoding.UTF8.TryGetChars(entry.Value.Span, text, out var length)
            || !long.TryParse(text[..length], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        var overflows = amount < 0 ? number < long.MinValue - amount : number > long.MaxValue - amount;
        return overflows ? null : number + amount;
    }

    private StoreEntries Change(StoredChange change, StoredEntry? before)
    {
        var (tree, earlier) = Pending?.Count == PendingEdits.MaxCount ? (Entries, null) : (Tree, Pending);
        return Replace(before, change.Entry, tree, new PendingEdits(new EntryEdit(change.Key, change.Entry), earlier), Log.Add(change, before));
    }

    /// <summary>Updates all that is computed from the entries, for one entry that replaces another. Either may be null.</summary>
    private StoreEntries Replace(StoredEntry? before, StoredEntry? after, EntryTree tree, PendingEdits? pending, ChangeLog log) => this with
    {
        Tree = tree,
        Pending = pending,
        Log = log,
        Expiring = Reindex(Expiring, before?.Key, before?.Expires.Ticks, after?.Key, after?.Expires.Ticks),
        Bound = Reindex(Bound, before?.Key, before?.BoundTo, after?.Key, after?.BoundTo),
        Shares = Shares.Replace(before, after),
        Bytes = Bytes - SizeOrZero(before) + SizeOrZero(after),
    };

    private static int SizeOrZero(StoredEntry? entry) => entry is null ? 0 : SizeOf(entry);

    private static ImmutableSortedSet<EntryIndexKey> Reindex(ImmutableSortedSet<EntryIndexKey> index, string? oldKey, long? old, string? newKey, long? now)
    {
        if (old > 0)
        {
            index = index.Remove(new EntryIndexKey(old.Value, oldKey!));
        }

        return now > 0 ? index.Add(new EntryIndexKey(now.Value, newKey!)) : index;
    }
}

/// <summary>An index item that sorts entries by a number (an expiry time, a fencing token or a lease number), and then by key.</summary>
internal readonly record struct EntryIndexKey(long Number, string Key) : IComparable<EntryIndexKey>
{
    public int CompareTo(EntryIndexKey other) => Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(Key, other.Key);
}
