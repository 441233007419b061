using System.Collections.Immutable;

namespace Gossip.Tables;

/// <summary>
/// Chooses the rows that a clean-up removes: by default only terminal rows, such as those of dead silos. Some older providers of Orleans also remove
/// others, and a slow silo then kills itself.
/// </summary>
internal sealed class CleanupRule(DateTimeOffset before, Func<TableRow, DateTimeOffset?>? lastSign, TableCleanupScope scope)
{
    private readonly Func<TableRow, DateTimeOffset?> _lastSign = lastSign ?? (static row => row.Heartbeat);

    /// <summary>Gets the rows to remove, with the stamps that they had when they were judged.</summary>
    public ImmutableArray<(string Key, long Stamp)> SelectRows(TableSnapshot table) =>
        [.. table.Rows.Where(IsDefunct).Select(row => (row.Key, row.Stamp))];

    private bool IsDefunct(TableRow row) => (row.IsTerminal || scope == TableCleanupScope.All) && _lastSign(row) < before;
}
