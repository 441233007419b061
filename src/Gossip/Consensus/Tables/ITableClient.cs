using System.ComponentModel;

namespace Gossip;

/// <summary>
/// The cluster's membership table. A few members, the voters, store it without a database, and a majority of them must accept each change. Every node can use
/// the table, whether it votes or not, and all nodes see the same history of changes. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// A write passes the table version that the caller last read. It returns true if the change was made, which raises the version by one. It returns false if
/// another write came first: read again, and retry if the change is still needed. Any other failure throws an exception.
/// </para>
/// <para>
/// A key has at most 512 bytes of UTF-8 and a row at most 65 536 bytes. The table has at most 3 MiB, counting keys, values and 16 extra bytes for each
/// row: about ten thousand rows of 250 bytes. The reserved key <c>gossip.coordination</c>, and any key that contains U+FFFD, causes an
/// <see cref="ArgumentException"/>.
/// </para>
/// <para>
/// Calls that need a majority throw <see cref="TableUnavailableException"/> if no majority answers within <see cref="TableOptions.OperationTimeout"/>. They
/// never return guessed or stale data. If the cluster has no table yet, they wait for one up to the same timeout. As an exception, a write needs no majority to
/// fail if the node already knows a later version than the one passed. It then returns false immediately.
/// </para>
/// <para>Do not reuse a key for something else. If a row is removed and its key is inserted again, the new row can show the old row's heartbeats.</para>
/// </remarks>
public interface ITableClient
{
    /// <summary>
    /// Reads the whole table. The result includes every write that completed before the call. While nothing changes, all reads return the same snapshot.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>All rows at one version.</returns>
    /// <exception cref="TableUnavailableException">No majority answered in time.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<TableSnapshot> ReadAllAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads one row. The result includes every write that completed before the call.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A snapshot with the table's version and this one row, or no rows if the key does not exist.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key is too long.</exception>
    /// <exception cref="TableUnavailableException">No majority answered in time.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<TableSnapshot> ReadRowAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Adds a row, if its key does not exist and the table still has the version that the caller read.</summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The bytes of the row, at most 65 536. They are copied before the call returns.</param>
    /// <param name="version">The version that the caller read.</param>
    /// <param name="isTerminal">Whether the new row is terminal; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be added.</param>
    /// <returns>True when the row was added. False when another write came first or the key exists; then nothing was changed.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">The voters run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<bool> InsertRowAsync(
        string key, ReadOnlyMemory<byte> value, TableVersion version, bool isTerminal = false, CancellationToken cancellationToken = default);

    /// <summary>Replaces a row, if neither the row nor the table has changed since the caller read them.</summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The new bytes, at most 65 536. They are copied before the call returns.</param>
    /// <param name="rowEtag">The <see cref="TableRow.Etag"/> of the row that the caller read.</param>
    /// <param name="version">The version that the caller read.</param>
    /// <param name="isTerminal">Whether the row is terminal after this update; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be replaced.</param>
    /// <returns>True when the row was replaced. False when another write came first or the key does not exist; then nothing was changed.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableRowTerminalException">The row is terminal, and <paramref name="isTerminal"/> is false.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">The voters run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<bool> UpdateRowAsync(
        string key, ReadOnlyMemory<byte> value, string rowEtag, TableVersion version, bool isTerminal = false, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a row, if neither the row nor the table has changed since <paramref name="seen"/>. Adds the row if it did not exist. The result contains the
    /// current row and version, so the next swap needs no read.
    /// </summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The bytes of the row, at most 65 536. They are copied before the call returns.</param>
    /// <param name="seen">
    /// The caller's latest snapshot of this row: <see cref="TableSwap.Table"/> from the previous swap, or the result of a read. If you have neither, pass
    /// <see cref="TableSnapshot.Empty"/>. That swap succeeds only if the table has never been written. Otherwise it fails, and returns the current version and
    /// the row, if there is one.
    /// </param>
    /// <param name="isTerminal">Whether the row is terminal after this write; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be written.</param>
    /// <returns>Whether the row was written, and a snapshot of the row to pass to the next swap.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableRowTerminalException">The row is terminal, and <paramref name="isTerminal"/> is false.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">The voters run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="NotSupportedException">This implementation of the interface does not provide the method.</exception>
    Task<TableSwap> SwapRowAsync(
        string key, ReadOnlyMemory<byte> value, TableSnapshot seen, bool isTerminal = false, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"{GetType()} does not implement {nameof(SwapRowAsync)}. Implement it, or use {nameof(InsertRowAsync)} and {nameof(UpdateRowAsync)}.");

    /// <summary>
    /// Reports that the owner of a row was alive at the given time. <see cref="TableRow.Heartbeat"/> shows that time immediately in reads on this node, and
    /// within seconds on other nodes.
    /// </summary>
    /// <remarks>
    /// Heartbeats spread by gossip, so they need no majority and change neither etags nor versions. The latest time wins. A heartbeat for a
    /// key without a row has no effect.
    /// </remarks>
    /// <param name="key">The key of the row: 1 to 512 bytes of UTF-8.</param>
    /// <param name="time">The time at which the owner was alive.</param>
    /// <param name="cancellationToken">Cancels the wait. The heartbeat may still spread.</param>
    /// <returns>A task that completes when the heartbeat has begun to spread.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">
    /// The key is too long, or this node already publishes heartbeats for 256 other rows. A removed row stops counting once a read on this node has seen its
    /// removal.
    /// </exception>
    /// <exception cref="MetadataLimitException">The node's metadata is too full for the heartbeat.</exception>
    /// <exception cref="NotSupportedException">The node is a client (<see cref="GossipOptions.Client"/>), and clients publish nothing by gossip.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task HeartbeatAsync(string key, DateTimeOffset time, CancellationToken cancellationToken = default);

    /// <summary>Removes terminal rows whose last sign of life is older than a cutoff. Any number of nodes may call this method concurrently.</summary>
    /// <param name="before">The cutoff. Rows whose last sign of life is exactly this time are kept.</param>
    /// <param name="lastSign">
    /// Returns the time of a row's last sign of life, or null to keep the row. The result must depend only on the row, because the function is called again if
    /// rows change. Default: the row's heartbeat, so rows without a heartbeat are kept.
    /// </param>
    /// <param name="scope">The rows that may be removed. Default: only terminal ones.</param>
    /// <param name="cancellationToken">Cancels the wait. Rows may still be removed.</param>
    /// <returns>
    /// True if rows were removed; the version then rises by one, regardless of how many. False if there were none to remove. A row that changes during the call
    /// may be kept until the next call.
    /// </returns>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">The voters run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<bool> CleanupDefunctAsync(
        DateTimeOffset before,
        Func<TableRow, DateTimeOffset?>? lastSign = null,
        TableCleanupScope scope = TableCleanupScope.Terminal,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes all rows of the application. Those of Orleans' silos stay. The version rises by one, unless there were no such rows. Rows that are written
    /// during the call are removed by further commits.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The rows may still be removed.</param>
    /// <returns>A task that completes when the table has no rows of the application.</returns>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">The voters run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task DeleteAllAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the version numbers of the table as this node learns of them, from its own calls and from gossip. Each number is higher than the one before. The
    /// enumeration ends when the node stops.
    /// </summary>
    /// <remarks>
    /// The enumeration begins with the latest number that the node knows, if any. A slow consumer skips to the latest number. A number only signals that the
    /// table has changed: reading the table may return an even later version.
    /// </remarks>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>The numbers; see <see cref="TableVersion.Number"/>.</returns>
    IAsyncEnumerable<int> WatchAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits for this caller's turn to read and write the table. Callers across the cluster get their turns in the order in which they ask. If the turn has not
    /// come within <see cref="TableOptions.OperationTimeout"/>, the call returns anyway, without throwing.
    /// </summary>
    /// <remarks>
    /// Use it when many nodes read and then write, for example when all of them start together. Otherwise their writes can conflict and be retried many times.
    /// Turns are advisory: a write without a turn is just as valid, and only the version determines whether a write succeeds.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>An object that ends the turn when it is disposed. Keep turns short. A turn that is not disposed eventually expires.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<IAsyncDisposable> TakeTurnAsync(CancellationToken cancellationToken = default);
}

/// <summary>The rows that a clean-up may remove.</summary>
public enum TableCleanupScope
{
    /// <summary>Only terminal rows. An owner that may still come back keeps its row.</summary>
    Terminal = 0,

    /// <summary>All rows with a last sign of life, terminal or not. Those of running silos stay, because a silo exits without its row.</summary>
    All = 1,

    /// <summary>Also the rows of running silos. For the Orleans provider, and not for applications.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    AllWithSilos = 2,
}
