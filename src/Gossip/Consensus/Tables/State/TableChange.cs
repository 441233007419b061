using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Tables;

/// <summary>A change of the table. It carries all the data that it depends on, so it has the same result on every node.</summary>
internal abstract record TableChange;

/// <summary>Adds a row, if its key does not exist and the table still has the expected version.</summary>
/// <param name="Expected">The version that the caller read.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="Value">The bytes of the row.</param>
/// <param name="IsTerminal">Whether the new row is terminal, so that no update can make it non-terminal.</param>
/// <param name="Floor">The lowest version number that the first commit of a table may create; 0 for none.</param>
internal sealed record InsertRow(TableVersion Expected, string Key, ReadOnlyMemory<byte> Value, bool IsTerminal, int Floor) : TableChange;

/// <summary>Replaces a row, if neither the row nor the table has changed since the caller read them.</summary>
/// <param name="Expected">The version that the caller read.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="RowStamp">The row's stamp (the number of the commit that wrote it) when the caller read it.</param>
/// <param name="Value">The new bytes of the row.</param>
/// <param name="IsTerminal">Whether the row is terminal after this change.</param>
internal sealed record UpdateRow(TableVersion Expected, string Key, long RowStamp, ReadOnlyMemory<byte> Value, bool IsTerminal) : TableChange;

/// <summary>
/// Removes rows, except those that have changed since the caller read them. The caller selects the rows, for example by their heartbeats, and the change does
/// not check that selection again.
/// </summary>
/// <param name="Rows">The keys of the rows, with the stamps that the caller read.</param>
internal sealed record RemoveRows(ImmutableArray<(string Key, long Stamp)> Rows) : TableChange;

/// <summary>Removes all rows, even the hidden one. The version continues to rise. Only older logs have this change.</summary>
internal sealed record ClearTable : TableChange;

/// <summary>Initializes a successor table from the rows of a lost table. Valid only as the successor's first change.</summary>
/// <param name="Version">The version after the change, which is higher than any version of the lost table that a node may have seen.</param>
/// <param name="Rows">The rows with their stamps.</param>
internal sealed record RestoreTable(TableVersion Version, ImmutableArray<(string Key, StoredRow Row)> Rows) : TableChange
{
    /// <summary>Encoded fields of the lost table that only newer library versions understand.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }
}

/// <summary>The outcome of a change.</summary>
internal enum TableOutcome
{
    /// <summary>The change was made.</summary>
    Done = 0,

    /// <summary>Another write came first, so the caller's version or row is outdated.</summary>
    Conflict = 1,

    /// <summary>There was nothing to do.</summary>
    NoChange = 2,

    /// <summary>The row is terminal, and the change would make it non-terminal.</summary>
    Terminal = 3,

    /// <summary>The table would exceed <see cref="TableLimits.MaxBytes"/>.</summary>
    Full = 4,

    /// <summary>The version number is at the end of its range.</summary>
    VersionExhausted = 5,

    /// <summary>The change could not be read. It is damaged, or only a newer version of the library knows its kind.</summary>
    Unknown = 6,
}

/// <summary>The result of a change.</summary>
/// <param name="Outcome">The outcome of the change.</param>
/// <param name="Version">The version of the table after the change.</param>
[WireMessage, IgnoredField(5, typeof(int))] // that of a change
internal readonly partial record struct TableResult([Field(1)] TableOutcome Outcome, [Inline] TableVersion Version)
{
    private bool IsWellFormed() => Outcome <= TableOutcome.Unknown;
}

/// <summary>The size limits of a table.</summary>
internal static class TableLimits
{
    /// <summary>The longest key in bytes of UTF-8. A typical key, a silo's address with its generation, takes about sixty bytes.</summary>
    public const int MaxKeyBytes = 512;

    /// <summary>The largest row in bytes. A silo's entry with all its suspicion votes takes one or two thousand bytes.</summary>
    public const int MaxRowBytes = 64 * 1024;

    /// <summary>
    /// The maximum size of the table in bytes, counting keys and rows. The table and the results of recent changes must fit in one network frame. Ten thousand
    /// Orleans rows take about two million bytes.
    /// </summary>
    public const int MaxBytes = 3 * 1024 * 1024;

    /// <summary>The size up to which the application's rows may grow the table. The rest has room for two thousand further silos, dead or alive.</summary>
    public const int MaxApplicationBytes = MaxBytes - (512 * 1024);

    /// <summary>The fixed number of bytes counted for a row, in addition to its key and its value.</summary>
    public const int RowOverhead = 16;
}
