using System.Collections.Immutable;

namespace Gossip;

/// <summary>The table, or one row of it, at a single version. Immutable.</summary>
public sealed class TableSnapshot
{
    /// <summary>Creates a snapshot from rows in any order, for a test.</summary>
    public TableSnapshot(TableVersion version, IEnumerable<TableRow> rows)
    {
        Version = version;
        Rows = [.. rows.OrderBy(static row => row.Key, StringComparer.Ordinal)];
    }

    internal TableSnapshot(TableVersion version, ImmutableArray<TableRow> rows)
    {
        Version = version;
        Rows = rows;
    }

    /// <summary>The version of the whole table.</summary>
    public TableVersion Version { get; }

    /// <summary>The rows, in ordinal order of their keys. A snapshot for a single key has at most one row.</summary>
    public ImmutableArray<TableRow> Rows { get; }

    /// <summary>The table before its first commit. Pass it to <see cref="ITableClient.SwapRowAsync"/> to swap without reading first.</summary>
    public static TableSnapshot Empty { get; } = new(default, []);

    /// <summary>Finds a row.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <returns>The row, or null when there is none.</returns>
    public TableRow? Find(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var index = BinarySearch(Rows, key);
        return index >= 0 ? Rows[index] : null;
    }

    /// <summary>Gets a snapshot of the same version that contains only the given key's row, or no rows if the key does not exist.</summary>
    internal TableSnapshot FilterByKey(string key) => new(Version, Find(key) is { } row ? [row] : []);

    /// <summary>Searches for a key in rows that are ordered by key. Returns its index, or the bitwise complement of its insertion point.</summary>
    internal static int BinarySearch(IReadOnlyList<TableRow> rows, string key)
    {
        int low = 0, high = rows.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (string.CompareOrdinal(rows[middle].Key, key))
            {
                case 0:
                    return middle;
                case < 0:
                    low = middle + 1;
                    break;
                default:
                    high = middle - 1;
                    break;
            }
        }

        return ~low;
    }
}
