using Gossip.Coordination;

namespace Gossip;

/// <summary>
/// A small key-value store that all nodes of the cluster share, for settings, counters and the assignment of work. All nodes see changes in the same order.
/// Requires <see cref="GossipOptions.Table"/>. Thread-safe.
/// </summary>
/// <remarks>
/// A few nodes, the voters, keep the data. If they have a <see cref="TableOptions.DataDirectory"/>, the data survives a shutdown of all nodes.
/// Only backups have the library's own entries, such as grain state. A key under one of their prefixes causes an <see cref="ArgumentException"/>.
/// </remarks>
/// <example>
/// <code>
/// await node.Store.SetAsync("color", "blue");
/// var color = await node.Store.GetAsync&lt;string&gt;("color");
/// </code>
/// </example>
public interface IGossipStore
{
    /// <summary>Reads an entry. The result includes every change that completed before the call.</summary>
    /// <param name="key">The key. Case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entry, or null if it does not exist.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    Task<StoreEntry?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads a consistent snapshot of all entries whose keys start with a prefix. The result includes every change that completed before the call.
    /// </summary>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entries, in ordinal order of their keys.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    Task<IReadOnlyList<StoreEntry>> ListAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Reads the same snapshot as <see cref="ListAsync"/>, page by page, so that a large prefix need not fit in memory at once.</summary>
    /// <remarks>
    /// A voter keeps the snapshot for a minute after each page of about 256 KiB. If the enumeration pauses for longer, that voter stops, or 64 MiB of the
    /// store are overwritten meanwhile, it throws <see cref="CoordinationUnavailableException"/>.
    /// </remarks>
    /// <inheritdoc cref="ListAsync"/>
    IAsyncEnumerable<StoreEntry> EnumerateAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Creates or overwrites an entry.</summary>
    /// <typeparam name="T">
    /// The type of the value: text, a number, bytes, a <see cref="MessagePayload"/>, or a type of your own. It needs no registration, except with trimming.
    /// </typeparam>
    /// <param name="key">The key, of at most <see cref="GossipStore.MaxKeySize"/> bytes. Case-sensitive.</param>
    /// <param name="value">The value, of at most <see cref="GossipStore.MaxValueSize"/> bytes.</param>
    /// <param name="options">Conditions, such as a version, and the lifetime of the entry. Default: no conditions, and the entry never expires.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still happen.</param>
    /// <returns>The new entry, or null when a condition did not hold and nothing was written.</returns>
    /// <exception cref="CoordinationLimitException">The key or the value is too large, or its share of the store is full.</exception>
    /// <exception cref="CoordinationUnavailableException">
    /// No majority of the voters answered in time. <see cref="CoordinationUnavailableException.MayHaveHappened"/> indicates whether the write may still take
    /// effect.
    /// </exception>
    /// <exception cref="LockLostException">
    /// The lock in <see cref="SetOptions.While"/> or <see cref="SetOptions.BoundTo"/> is lost, so nothing was written.
    /// </exception>
    /// <exception cref="PayloadException">The value cannot be encoded, or could not be read back.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="SetOptions.TimeToLive"/> is zero, negative or more than 100 years.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    Task<StoreEntry?> SetAsync<T>(string key, T value, SetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="ifVersion">Removes the entry only if it still has this <see cref="StoreEntry.Version"/>. Default: null.</param>
    /// <param name="cancellationToken">Cancels the wait. The removal may still happen.</param>
    /// <returns>True if the entry was removed. False if it does not exist, or if its version differs from <paramref name="ifVersion"/>.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    Task<bool> DeleteAsync(string key, long? ifVersion = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Atomically adds an amount to the whole number in an entry, so concurrent increments are never lost. An entry that does not exist counts as 0.
    /// </summary>
    /// <param name="key">The key, of at most <see cref="GossipStore.MaxKeySize"/> bytes.</param>
    /// <param name="amount">The amount, which can be negative.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still happen.</param>
    /// <returns>The new value of the entry.</returns>
    /// <exception cref="StoreNumberException">The entry is not a whole number, or the sum would be out of range.</exception>
    /// <exception cref="CoordinationLimitException">The key is too long, or its share of the store is full.</exception>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    Task<long> IncrementAsync(string key, long amount = 1, CancellationToken cancellationToken = default);

    /// <summary>Commits several changes atomically: all of them if all conditions hold, otherwise none.</summary>
    /// <param name="build">A callback that adds the changes and conditions to the transaction.</param>
    /// <param name="cancellationToken">Cancels the wait. The changes may still happen.</param>
    /// <returns>Whether the conditions held. If not, nothing was changed.</returns>
    /// <exception cref="CoordinationLimitException">A key, a value or the transaction is too large, or its share of the store is full.</exception>
    /// <exception cref="StoreNumberException">An incremented entry is not a whole number, or the sum would be out of range.</exception>
    /// <exception cref="LockLostException">
    /// A lock passed to <see cref="StoreTransaction.While"/>, <see cref="SetOptions.While"/> or <see cref="SetOptions.BoundTo"/> is lost, so nothing was
    /// written.
    /// </exception>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    /// <example>
    /// <code>
    /// var isMoved = await node.Store.CommitAsync(changes =&gt; changes.IfVersion("a", entry.Version).Delete("a").Set("b", entry.Value));
    /// </code>
    /// </example>
    Task<bool> CommitAsync(Action<StoreTransaction> build, CancellationToken cancellationToken = default);

    /// <summary>Returns the current entries, and then every change. If the node has not started yet, the enumeration waits until it has.</summary>
    /// <remarks>
    /// The store keeps its latest 1024 changes, up to 4 MiB of keys and overwritten values. A reader that has missed an older change of its prefix gets a
    /// change with <see cref="StoreChange.HasGap"/>, and all current entries again. The watch stays open while no majority of the voters is available, and
    /// ends when the node stops.
    /// </remarks>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="after">
    /// The <see cref="StoreChange.Position"/> from which to resume an earlier watch. If the store has dropped later changes of the prefix, the watch cannot
    /// replay them. It then returns all current entries, and sets <see cref="StoreChange.HasGap"/> on the first. Default: 0, to begin with the current entries.
    /// </param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    /// <exception cref="GossipStateException">The node stopped before the enumeration began.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="after"/> is negative.</exception>
    IAsyncEnumerable<StoreChange> WatchAsync(string prefix = "", long after = 0, CancellationToken cancellationToken = default);

    /// <summary>Writes a backup: one consistent snapshot of the entries, with their encodings and remaining times to live. Writes continue.</summary>
    /// <remarks>Entries that are bound to a lock, and Orleans' leases, are left out, because they belong to running processes.</remarks>
    /// <param name="destination">The stream, which need not seek and stays open. After a failure it holds a cut backup, which no import accepts.</param>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <returns>The description of the backup.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    /// <exception cref="CoordinationLimitException">The prefix is longer than a key can be.</exception>
    Task<StoreBackup> ExportAsync(Stream destination, string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Restores a backup into this cluster, whatever its name. The whole backup is checked before anything changes. Afterwards, the restored entries' versions
    /// and all new fencing tokens are above those that the backup knew. Entries that the backup lacks stay.
    /// </summary>
    /// <remarks>The entries are written in many transactions. An import that fails or is cancelled among them says so, and can be repeated.</remarks>
    /// <param name="source">
    /// The backup, from the stream's position to its end. It stays open. A stream that cannot seek is copied to a temporary file, or into memory if
    /// the temporary folder is not writable.
    /// </param>
    /// <param name="options">A prefix, and whether to replace existing entries. Default: all entries, and none is replaced.</param>
    /// <param name="cancellationToken">Cancels the import.</param>
    /// <returns>The description of the restored part of the backup.</returns>
    /// <exception cref="StoreBackupException">The backup is damaged or too new, a key exists with another value, or the import was interrupted.</exception>
    /// <exception cref="CoordinationLimitException">The backup does not fit in the store.</exception>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    Task<StoreBackup> ImportAsync(Stream source, ImportOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>Shorter forms of the methods of <see cref="IGossipStore"/>. They call the interface, so they also work on a mock.</summary>
public static class GossipStoreExtensions
{
    /// <summary>Reads the value of an entry. The result includes every change that completed before the call.</summary>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the entry does not exist. Read a number as <c>int?</c> to tell that from 0.</returns>
    /// <inheritdoc cref="IGossipStore.GetAsync" path="/exception"/>
    /// <exception cref="PayloadException">The value cannot be read as <typeparamref name="T"/>.</exception>
    public static async Task<T?> GetAsync<T>(this IGossipStore store, string key, CancellationToken cancellationToken = default) =>
        await store.GetAsync(key, cancellationToken).ConfigureAwait(false) is { } entry ? entry.Read<T>() : default;

    /// <inheritdoc cref="IGossipStore.SetAsync"/>
    public static Task<StoreEntry?> SetAsync<T>(this IGossipStore store, string key, T value, CancellationToken cancellationToken) =>
        store.SetAsync(key, value, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipStore.DeleteAsync"/>
    public static Task<bool> DeleteAsync(this IGossipStore store, string key, CancellationToken cancellationToken) =>
        store.DeleteAsync(key, ifVersion: null, cancellationToken);

    /// <inheritdoc cref="IGossipStore.IncrementAsync"/>
    public static Task<long> IncrementAsync(this IGossipStore store, string key, CancellationToken cancellationToken) =>
        store.IncrementAsync(key, amount: 1, cancellationToken);

    /// <inheritdoc cref="IGossipStore.WatchAsync"/>
    public static IAsyncEnumerable<StoreChange> WatchAsync(this IGossipStore store, string prefix, CancellationToken cancellationToken) =>
        store.WatchAsync(prefix, after: 0, cancellationToken);

    /// <inheritdoc cref="IGossipStore.ImportAsync"/>
    public static Task<StoreBackup> ImportAsync(this IGossipStore store, Stream source, CancellationToken cancellationToken) =>
        store.ImportAsync(source, options: null, cancellationToken);

    /// <summary>Writes a backup to a file. The file gets its name only when it is complete and on the disk, and then replaces any file of that name.</summary>
    /// <param name="store">The store.</param>
    /// <param name="path">The file. Its directory must exist. Except on Windows, only its owner can read it.</param>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <inheritdoc cref="IGossipStore.ExportAsync"/>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static Task<StoreBackup> ExportToFileAsync(
        this IGossipStore store, string path, string prefix = "", CancellationToken cancellationToken = default) =>
        BackupFiles.ReplaceAsync(path, file => store.ExportAsync(file, prefix, cancellationToken));
}
