using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Coordination;

/// <summary>
/// The most recent changes of the store, including values that have since been overwritten or removed. A watcher that needs older changes must read the
/// entries instead. Immutable.
/// </summary>
internal sealed class ChangeLog
{
    /// <summary>The maximum number of changes in the log.</summary>
    public const int MaxCount = 1024;

    /// <summary>The maximum size of the log in bytes. Values that are still in the store do not count, because the log shares them with the store.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>The maximum size of the log in a state that is encoded whole, which must fit in one frame.</summary>
    public const int MaxEncodedBytes = 256 * 1024;

    private readonly ImmutableArray<StoredChange> _changes;
    private readonly DroppedChanges? _dropped;

    public ChangeLog(long startVersion, ImmutableArray<StoredChange> changes, int bytes, DroppedChanges? dropped = null, long turnover = 0)
    {
        StartVersion = startVersion;
        _changes = changes;
        Bytes = bytes;
        _dropped = dropped;
        Turnover = turnover;
    }

    public static ChangeLog Empty { get; } = new(0, [], 0);

    /// <summary>The log has all changes after this version.</summary>
    public long StartVersion { get; }

    public int Bytes { get; }

    /// <summary>The size of all changes and of the values that they replaced, since this process loaded the log. It is not encoded.</summary>
    public long Turnover { get; }

    /// <summary>The number of those changes.</summary>
    public long AddedCount { get; private init; }

    public ImmutableArray<StoredChange> All => Added.IsEmpty ? _changes : Without(0, ListAdded());

    /// <summary>The changes since the last <see cref="Trim"/>, which moves those of a whole batch into the array in one step.</summary>
    private ImmutableStack<StoredChange> Added { get; init; } = [];

    /// <summary>The changes before <see cref="StartVersion"/>, if the log begins there only because the version has jumped. It is not encoded.</summary>
    private ChangeLog? BeforeJump { get; init; }

    /// <summary>
    /// Begins the log again at a higher version, because a position below that may be one of another register. A watcher that knows its register can still
    /// resume, by <see cref="SinceAcrossJumps"/>.
    /// </summary>
    public ChangeLog JumpTo(long version, StoreEntries store)
    {
        var joined = BeforeJump is { } before ? new ChangeLog(before.StartVersion, before.All.AddRange(All), before.Bytes + Bytes) : this;
        return new(version, [], 0, turnover: Turnover) { BeforeJump = joined.Trim(store) };
    }

    /// <summary>Like the overload with a prefix, for a version that is known to be of this register.</summary>
    public IEnumerable<StoredChange>? SinceAcrossJumps(long version, string prefix, StoreEntries store) => BeforeJump is { } before && version < StartVersion
        ? before.Since(version)?.Concat(All).Where(change => change.Key.StartsWith(prefix, StringComparison.Ordinal))
        : Since(version, prefix, store);

    /// <summary>Gets the changes after a version, oldest first. Returns null if the log has dropped some of them.</summary>
    public IEnumerable<StoredChange>? Since(long version) => version < StartVersion ? null : After(version);

    /// <summary>
    /// Gets the changes of the keys with a prefix after a version, oldest first. Returns null if one may be missing. A dropped change is not missing if it is
    /// the only one of its key, and <paramref name="store"/> still has its entry.
    /// </summary>
    public IEnumerable<StoredChange>? Since(long version, string prefix, StoreEntries store)
    {
        var kept = After(version).Where(change => change.Key.StartsWith(prefix, StringComparison.Ordinal));
        if (version >= StartVersion)
        {
            return kept;
        }

        if (_dropped?.Since(version, prefix) is not { } dropped)
        {
            return null;
        }

        var rebuilt = dropped
            .Where(change => change.Version <= StartVersion)
            .OrderBy(static change => change.Version)
            .Select(change => new StoredChange(change.Version, change.Key, store.Find(change.Key)))
            .ToList();
        var areAllCurrent = rebuilt.TrueForAll(static change => change.Entry?.Version == change.Version);
        return areAllCurrent ? rebuilt.Concat(kept) : null;
    }

    /// <summary>Gets spans that cover all keys which have changed after a version. Returns null if some are not known.</summary>
    public IEnumerable<KeySpan>? KeysSince(long version)
    {
        var kept = After(version).Select(static change => new KeySpan(change.Key));
        return version >= StartVersion ? kept : _dropped?.KeysSince(version)?.Concat(kept);
    }

    /// <summary>Adds a change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="replaced">
    /// The entry that the change replaced or removed. If the log has the change that wrote this entry, only the log still holds the entry's value. The value
    /// then counts towards the log's size.
    /// </param>
    public ChangeLog Add(StoredChange change, StoredEntry? replaced)
    {
        var size = SizeOf(change);
        var replacedSize = replaced?.Value.Length ?? 0;
        var bytes = Bytes + size + (replaced?.Version > StartVersion ? replacedSize : 0);
        return new(StartVersion, _changes, bytes, _dropped, Turnover + size + replacedSize)
        {
            Added = Added.Push(change),
            AddedCount = AddedCount + 1,
            BeforeJump = BeforeJump,
        };
    }

    /// <summary>Drops the oldest changes until the log is within its limits. <paramref name="store"/> has the entries whose values do not count.</summary>
    public ChangeLog Trim(StoreEntries store)
    {
        var added = ListAdded();
        var (count, startVersion, bytes) = FindCut(added, MaxBytes, store);
        if (count == 0 && added.Length == 0)
        {
            return this;
        }

        var dropped = _dropped;
        for (var i = 0; i < count; i++)
        {
            var change = At(i, added);
            dropped ??= new DroppedChanges(StartVersion);
            dropped.Add(change.Key, change.Version);
        }

        return new ChangeLog(startVersion, Without(count, added), bytes, dropped, Turnover)
        {
            AddedCount = AddedCount,
            BeforeJump = count == 0 ? BeforeJump : null,
        };
    }

    /// <summary>Gets the latest changes that fit in a state that is encoded whole, and has <paramref name="freeBytes"/> left.</summary>
    public ChangeLog ForEncoding(int freeBytes, StoreEntries store)
    {
        var limit = Math.Min(freeBytes, MaxEncodedBytes);
        if (Bytes <= limit)
        {
            return this;
        }

        var added = ListAdded();
        var (count, startVersion, bytes) = FindCut(added, limit, store);
        return new ChangeLog(startVersion, Without(count, added), bytes);
    }

    public static int SizeOf(StoredChange change) => CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(change.Key);

    /// <summary>Finds how many of the oldest changes must go, and the start and the size of the rest.</summary>
    private (int Count, long StartVersion, int Bytes) FindCut(StoredChange[] added, int maxBytes, StoreEntries store)
    {
        var total = _changes.Length + added.Length;
        var count = 0;
        var startVersion = StartVersion;
        var bytes = Bytes;
        while (count < total)
        {
            var change = At(count, added);
            var fits = total - count <= MaxCount && bytes <= maxBytes;
            var wouldSplitTransaction = change.Version == startVersion;
            if (fits && !wouldSplitTransaction)
            {
                break;
            }

            count++;
            startVersion = change.Version;
            bytes -= SizeOf(change);
            if (change.Entry is { } entry && store.Find(entry.Key)?.Version != entry.Version)
            {
                bytes -= entry.Value.Length; // only the log still held this value
            }
        }

        return (count, startVersion, bytes);
    }

    private StoredChange[] ListAdded()
    {
        StoredChange[] added = Added.IsEmpty ? [] : [.. Added];
        Array.Reverse(added);
        return added;
    }

    private StoredChange At(int index, StoredChange[] added) => index < _changes.Length ? _changes[index] : added[index - _changes.Length];

    private ImmutableArray<StoredChange> Without(int oldest, StoredChange[] added)
    {
        var oldestKept = Math.Min(oldest, _changes.Length);
        return ImmutableCollectionsMarshal.AsImmutableArray<StoredChange>([.. _changes.AsSpan()[oldestKept..], .. added.AsSpan(oldest - oldestKept)]);
    }

    private IEnumerable<StoredChange> After(long version)
    {
        var all = All;
        var low = 0;
        var high = all.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (all[middle].Version <= version)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return Enumerable.Range(low, all.Length - low).Select(index => all[index]);
    }
}
