using System.Collections.Immutable;
using System.Text;

namespace Gossip.Coordination;

/// <summary>
/// The most recent changes of the store, including values that have since been overwritten or removed. A watcher that needs older changes must read the whole
/// state instead. Immutable.
/// </summary>
internal sealed class ChangeLog
{
    /// <summary>The maximum number of changes in the log.</summary>
    public const int MaxCount = 1024;

    /// <summary>The maximum size of the log in bytes. Values that are still in the store do not count, because the log shares them with the store.</summary>
    public const int MaxBytes = 256 * 1024;

    private readonly ImmutableList<StoredChange> _changes;

    public ChangeLog(long startVersion, ImmutableList<StoredChange> changes, int bytes) => (StartVersion, _changes, Bytes) = (startVersion, changes, bytes);

    public static ChangeLog Empty { get; } = new(0, [], 0);

    /// <summary>The log has all changes after this version.</summary>
    public long StartVersion { get; }

    public int Bytes { get; }

    public ImmutableList<StoredChange> All => _changes;

    /// <summary>Gets the changes after a version, oldest first. Returns null if the log has dropped some of them.</summary>
    public IEnumerable<StoredChange>? Since(long version) => version < StartVersion ? null : Enumerate(IndexAfter(version));

    /// <summary>Adds a change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="replaced">
    /// The entry that the change replaced or removed. If the log has the change that wrote this entry, only the log still holds the entry's value. The value
    /// then counts towards the log's size.
    /// </param>
    public ChangeLog Add(StoredChange change, StoredEntry? replaced) =>
        new(StartVersion, _changes.Add(change), Bytes + SizeOf(change) + (replaced?.Version > StartVersion ? replaced.Value.Length : 0));

    /// <summary>Drops the oldest changes until the log is within its limits.</summary>
    /// <param name="availableBytes">The number of bytes available to the log.</param>
    /// <param name="isCurrent">Whether an entry is still in the store, in which case its value does not count towards the log's size.</param>
    public ChangeLog Trim(int availableBytes, Func<StoredEntry, bool> isCurrent)
    {
        var (bytes, count, startVersion) = (Bytes, 0, StartVersion);
        while (count < _changes.Count
            && (_changes.Count - count > MaxCount || bytes > Math.Min(availableBytes, MaxBytes) || _changes[count].Version == startVersion))
        {
            var change = _changes[count++];
            startVersion = change.Version; // changes of one version are dropped together
            bytes -= SizeOf(change) + (change.Entry is { } entry && !isCurrent(entry) ? entry.Value.Length : 0);
        }

        return count == 0 ? this : new ChangeLog(startVersion, _changes.RemoveRange(0, count), bytes);
    }

    public static int SizeOf(StoredChange change) => CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(change.Key);

    private int IndexAfter(long version)
    {
        int low = 0, high = _changes.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = _changes[middle].Version <= version ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private IEnumerable<StoredChange> Enumerate(int index)
    {
        for (; index < _changes.Count; index++)
        {
            yield return _changes[index];
        }
    }
}
