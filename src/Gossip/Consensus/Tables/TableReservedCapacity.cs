using System.Globalization;

namespace Gossip.Tables;

/// <summary>Keeps the end of the table free for <see cref="LibraryRows"/>. Without room, no silo could join or be declared dead. Pure.</summary>
/// <remarks>The writer checks this, because voters of all versions must give a change the same result. A write names its version, so that is exact.</remarks>
internal static class TableReservedCapacity
{
    private const int WarningPercent = 80;
    private const int MaxGrowthOfCommit = TableLimits.MaxKeyBytes + TableLimits.MaxRowBytes + TableLimits.RowOverhead;

    /// <summary>Whether a known state shows that a write at a version needs no check: it is outdated, or any row fits. That saves most writes a read.</summary>
    public static bool IsHarmless(TableState known, TableVersion version) =>
        version.Stamp < known.Version.Stamp || version.Stamp - known.Version.Stamp < (TableLimits.MaxApplicationBytes - known.SizeInBytes) / MaxGrowthOfCommit;

    /// <exception cref="TableLimitException">The row would grow the table into the reserved room.</exception>
    public static void EnsureAvailable(TableState table, string key, ReadOnlyMemory<byte> value)
    {
        var growth = TableState.SizeOf(key, value) - (table.Rows.TryGetValue(key, out var row) ? TableState.SizeOf(key, row.Value) : 0);
        if (growth > 0 && table.SizeInBytes + growth > TableLimits.MaxApplicationBytes)
        {
            throw new TableLimitException(
                "The table's size in bytes",
                table.SizeInBytes + growth,
                TableLimits.MaxApplicationBytes,
                "Keep larger data in the store, store less in each row, or remove defunct rows with CleanupDefunctAsync.");
        }
    }

    /// <summary>Describes a table that is nearly full, or returns null.</summary>
    public static string? FindWarning(TableState? table) => 100L * table?.SizeInBytes >= (long)WarningPercent * TableLimits.MaxApplicationBytes
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"The table has {table!.SizeInBytes} bytes. It takes the application's rows up to {TableLimits.MaxApplicationBytes}, and those of silos up to "
            + $"{TableLimits.MaxBytes}. Remove rows, or shorten Orleans' DefunctSiloExpiration.")
        : null;
}
