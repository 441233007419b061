namespace Gossip;

/// <summary>
/// The cluster's membership table. Every node can use it, whether it votes or not. A majority of a few members keeps the table without a
/// database, and all nodes see the same history of changes. May be called from any thread.
/// </summary>
/// <remarks>
/// <para>
/// A write names the version that the caller read. It returns true when the change was made; the version is then one higher. It returns
/// false when another write came first: read again and decide anew. Any other outcome is an exception.
/// </para>
/// <para>
/// A key has at most 512 bytes of UTF-8 and a row at most 65 536 bytes. The table has at most 3 MiB, counting keys, values and 16 extra bytes for each
/// row: about ten thousand rows of 250 bytes.
/// </para>
/// <para>
/// Calls that need a majority throw <see cref="TableUnavailableException"/> when none answers within
/// <see cref="TableOptions.OperationTimeout"/>. They never return guessed or old data. While the cluster has no table yet, they wait for it
/// for the same time. A write returns false at once if the node already knows a later version than the one it names.
/// </para>
/// <para>Use a key for one thing only. If a row is removed and its key inserted again, the new row can show heartbeats of the old one.</para>
/// </remarks>
public interface ITableClient
{
    /// <summary>Reads the whole table. The result is never older than the call. While nothing changes, all reads return the same snapshot.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>All rows at one version.</returns>
    /// <exception cref="TableUnavailableException">No majority answered in time.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<TableSnapshot> ReadAllAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads one row. The result is never older than the call.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The row, or no row if the key does not exist, with the version of the table.</returns>
    /// <exception cref="TableUnavailableException">No majority answered in time.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<TableSnapshot> ReadRowAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Adds a row, if its key does not exist and the table still has the version that the caller read.</summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The bytes of the row, at most 65 536. They are copied before the call returns.</param>
    /// <param name="version">The version that the caller read.</param>
    /// <param name="isTerminal">Whether the row is terminal from the start; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be added.</param>
    /// <returns>True when the row was added. False when another write came first or the key exists; then nothing was changed.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">Other nodes run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<bool> InsertRowAsync(
        string key, ReadOnlyMemory<byte> value, TableVersion version, bool isTerminal = false, CancellationToken cancellationToken = default);

    /// <summary>Replaces a row, if neither the row nor the table has changed since the caller read them.</summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The new bytes, at most 65 536. They are copied before the call returns.</param>
    /// <param name="rowEtag">The <see cref="TableRow.Etag"/> of the row that the caller read.</param>
    /// <param name="version">The version that the caller read.</param>
    /// <param name="isTerminal">Whether the row is terminal from this update on; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be replaced.</param>
    /// <returns>True when the row was replaced. False when another write came first or the key does not exist; then nothing was changed.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableRowTerminalException">The row is terminal, and <paramref name="isTerminal"/> is false.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">Other nodes run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<bool> UpdateRowAsync(
        string key, ReadOnlyMemory<byte> value, string rowEtag, TableVersion version, bool isTerminal = false, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a row, if neither the row nor the table has changed since <paramref name="seen"/>. Adds the row if it did not exist. The answer
    /// contains the present row and version, so the next swap needs no read.
    /// </summary>
    /// <param name="key">The key: 1 to 512 bytes of UTF-8.</param>
    /// <param name="value">The bytes of the row, at most 65 536. They are copied before the call returns.</param>
    /// <param name="seen">
    /// The last answer for this row: <see cref="TableSwap.Table"/>, or the result of a read. Without either, pass <see cref="TableSnapshot.Empty"/>. If
    /// the table was ever written, that swap fails, and its answer contains the current version and this row, if it exists.
    /// </param>
    /// <param name="isTerminal">Whether the row is terminal from now on; see <see cref="TableRow.IsTerminal"/>. Default: false.</param>
    /// <param name="cancellationToken">Cancels the wait. The row may still be written.</param>
    /// <returns>Whether the row was written, and the row with the version of the table.</returns>
    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key or the row is too large, or the table is full.</exception>
    /// <exception cref="TableRowTerminalException">The row is terminal, and <paramref name="isTerminal"/> is false.</exception>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">Other nodes run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    /// <exception cref="NotSupportedException">This implementation of the interface is older than the method.</exception>
    Task<TableSwap> SwapRowAsync(
        string key, ReadOnlyMemory<byte> value, TableSnapshot seen, bool isTerminal = false, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType()} does not implement {nameof(SwapRowAsync)}. Implement it, or use {nameof(InsertRowAsync)} and {nameof(UpdateRowAsync)}.");

    /// <summary>
    /// Reports that the owner of a row was alive at a time. <see cref="TableRow.Heartbeat"/> shows it at once in reads on this node, and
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
    /// The key is too long, or this node publishes heartbeats of more than 256 rows. A removed row stops counting once a read on this node shows that it
    /// is removed.
    /// </exception>
    /// <exception cref="MetadataLimitException">The node's tags and metadata leave no room for the heartbeat.</exception>
    /// <exception cref="NotSupportedException">The node is a client (<see cref="GossipOptions.Client"/>), and clients publish nothing by gossip.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task HeartbeatAsync(string key, DateTimeOffset time, CancellationToken cancellationToken = default);

    /// <summary>Removes terminal rows whose last sign of life is older than a time. Any number of nodes may do so at the same time.</summary>
    /// <param name="before">The time. Rows with exactly this time stay.</param>
    /// <param name="lastSign">
    /// Gets the time of a row's last sign of life, or null for a row that must stay. The result must depend only on the row, because the
    /// function is called again if rows change. Default: the row's heartbeat, so rows without one stay.
    /// </param>
    /// <param name="scope">The rows that may be removed. Default: only terminal ones.</param>
    /// <param name="cancellationToken">Cancels the wait. Rows may still be removed.</param>
    /// <returns>
    /// True when rows were removed; the version is then one higher, whatever their number. False when there were none to remove. A row that
    /// changes during the call may stay until the next one.
    /// </returns>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">Other nodes run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<bool> CleanupDefunctAsync(
        DateTimeOffset before,
        Func<TableRow, DateTimeOffset?>? lastSign = null,
        TableCleanupScope scope = TableCleanupScope.Terminal,
        CancellationToken cancellationToken = default);

    /// <summary>Removes all rows. The version rises by one, unless there were no rows.</summary>
    /// <param name="cancellationToken">Cancels the wait. The rows may still be removed.</param>
    /// <returns>A task that completes when the table has no rows.</returns>
    /// <exception cref="TableUnavailableException">The outcome was not known in time; see <see cref="TableUnavailableException.MayHaveHappened"/>.</exception>
    /// <exception cref="TableOperationUnknownException">Other nodes run an older version of this library.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task DeleteAllAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the version numbers of the table as this node learns of them, by its own calls and by gossip. Each number is higher than the
    /// one before. The enumeration ends when the node stops.
    /// </summary>
    /// <remarks>
    /// It begins with the latest number that the node knows, if there is one. A slow reader gets only the latest. A number says that there
    /// is something new to read, but there may be a later version already: only a read shows it.
    /// </remarks>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>The numbers; see <see cref="TableVersion.Number"/>.</returns>
    IAsyncEnumerable<int> WatchAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits for this caller's turn to read and write the table. All callers of the cluster get turns in the order in which they ask. After
    /// <see cref="TableOptions.OperationTimeout"/> the call returns without a turn.
    /// </summary>
    /// <remarks>
    /// Use it when many nodes read and then write, for example when all of them start together. Otherwise their writes can fail against each
    /// other many times. Turns are advisory: a write without a turn is just as valid, and only versions decide.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>An object that ends the turn when it is disposed. Keep a turn short. One that is not disposed ends by itself.</returns>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    Task<IAsyncDisposable> TakeTurnAsync(CancellationToken cancellationToken = default);
}

/// <summary>The rows that a clean-up may remove.</summary>
public enum TableCleanupScope
{
    /// <summary>Only terminal rows. An owner that may still come back keeps its row.</summary>
    Terminal = 0,

    /// <summary>All rows with a last sign of life, terminal or not.</summary>
    /// <remarks>
    /// This is the rule of older versions of Orleans, which remove any silo that is not active. It can remove the row of a silo that is
    /// still starting, which then considers itself dead.
    /// </remarks>
    All = 1,
}
