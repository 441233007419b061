namespace Gossip;

/// <summary>The result of <see cref="ITableClient.SwapRowAsync"/>. Immutable.</summary>
public sealed class TableSwap
{
    /// <summary>Creates the result of a swap.</summary>
    public TableSwap(bool succeeded, TableSnapshot table)
    {
        Succeeded = succeeded;
        Table = table;
    }

    /// <summary>Whether the row was written. False when another write came first; then nothing was changed.</summary>
    public bool Succeeded { get; }

    /// <summary>
    /// A snapshot with only this row and the table's version, to pass to the next swap. After a success, it shows the result of this write. After a failure, it
    /// shows a later version than the caller passed. The row itself may be unchanged, because any write raises the version. The snapshot has no row if the key
    /// does not exist.
    /// </summary>
    public TableSnapshot Table { get; }
}
