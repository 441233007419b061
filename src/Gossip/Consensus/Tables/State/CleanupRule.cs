using System.Collections.Immutable;

namespace Gossip.Tables;

/// <summary>
/// Chooses the rows that a clean-up removes: by default only terminal rows, such as those of dead silos. Removing other rows too, as some older Orleans
/// membership providers do, is risky: a slow silo kills itself when its row disappears.
/// </summary>
internal sealed class CleanupRule(DateTimeOffset cutoff, Func<TableRow, DateTimeOffset?>? getLastSignOfLife, TableCleanupScope scope)
{
    private readonly Func<TableRow, DateTimeOffset?> _getLastSignOfLife = getLastSignOfLife ?? (static row => row.Heartbeat);

    /// <summary>Gets the rows to remove, each with its stamp (the commit that wrote it), so that a row that changes later is not removed.</summary>
    public ImmutableArray<(string Key, long Stamp)> SelectRows(TableSnapshot table) =>
        [.. table.Rows.Where(IsDefunct).Select(row => (row.Key, row.Stamp))];

    private bool IsDefunct(TableRow row) => IsInScope(row) && _getLastSignOfLife(row) < cutoff;

    private bool IsInScope(TableRow row) => scope switch
    {
        TableCleanupScope.AllWithSilos => true,
        TableCleanupScope.All => row.IsTerminal || !LibraryRows.Contains(row.Key, row.Value.Span),
        _ => row.IsTerminal,
    };
}
