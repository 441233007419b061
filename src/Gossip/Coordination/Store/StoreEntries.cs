using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace Gossip.Coordination;

/// <summary>The entries of the store and the log of their recent changes. Immutable.</summary>
internal sealed record StoreEntries
{
    /// <summary>The length of <see cref="long.MinValue"/> as text. No other 64-bit integer is longer.</summary>
    private const int MaxDigits = 20;

    public static StoreEntries Empty { get; } = new();

    public ImmutableSortedSet<StoredEntry> Entries { get; init; } = ImmutableSortedSet.Create<StoredEntry>(StoredEntry.ByKey);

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

    public ChangeLog Log { get; init; } = ChangeLog.Empty;

    public static int SizeOf(StoredEntry entry) =>
        CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(entry.Key) + entry.Value.Length + entry.Unknown.Length;

    public StoredEntry? Find(string key) => Entries.TryGetValue(StoredEntry.ForLookup(key), out var entry) ? entry : null;

    /// <summary>Lists the entries whose keys start with a prefix, in ordinal order.</summary>
    public IEnumerable<StoredEntry> List(string prefix)
    {
        var first = Entries.IndexOf(StoredEntry.ForLookup(prefix));
        for (var i = first < 0 ? ~first : first; i < Entries.Count && Entries[i].Key.StartsWith(prefix, StringComparison.Ordinal); i++)
        {
            yield return Entries[i];
        }
    }

    /// <summary>Writes an entry.</summary>
    public StoreEntries Put(StoredEntry entry)
    {
        var (before, others) = (Find(entry.Key), Without(entry.Key));
        return others with
        {
            Entries = others.Entries.Add(entry),
            Expiring = entry.Expires > TimeSpan.Zero ? others.Expiring.Add(new EntryIndexKey(entry.Expires.Ticks, entry.Key)) : others.Expiring,
            Bound = entry.BoundTo > 0 ? others.Bound.Add(new EntryIndexKey(entry.BoundTo, entry.Key)) : others.Bound,
            Bytes = others.Bytes + SizeOf(entry),
            Log = Log.Add(new StoredChange(entry.Version, entry.Key, entry), before),
        };
    }

    /// <summary>Removes an entry, if it exists.</summary>
    public StoreEntries Remove(string key, long version) =>
        Find(key) is { } entry ? Without(key) with { Log = Log.Add(new StoredChange(version, key, Entry: null), entry) } : this;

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
        var (remaining, first) = (this, Bound.IndexOf(new EntryIndexKey(number, "")));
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

        Span<char> text = stackalloc char[MaxDigits];
        return entry.Kind == PayloadKind.Text && entry.Value.Length <= MaxDigits && Encoding.UTF8.TryGetChars(entry.Value.Span, text, out var length)
            && long.TryParse(text[..length], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && (amount < 0 ? number >= long.MinValue - amount : number <= long.MaxValue - amount)
            ? number + amount
            : null;
    }

    private StoreEntries Without(string key) => Find(key) is not { } entry ? this : this with
    {
        Entries = Entries.Remove(entry),
        Expiring = Expiring.Remove(new EntryIndexKey(entry.Expires.Ticks, key)),
        Bound = Bound.Remove(new EntryIndexKey(entry.BoundTo, key)),
        Bytes = Bytes - SizeOf(entry),
    };
}

/// <summary>An index item that sorts entries by a number (an expiry time, a fencing token or a lease number), and then by key.</summary>
internal readonly record struct EntryIndexKey(long Number, string Key) : IComparable<EntryIndexKey>
{
    public int CompareTo(EntryIndexKey other) => Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(Key, other.Key);
}
