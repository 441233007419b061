using System.Runtime.CompilerServices;
using Gossip.Coordination;

namespace Gossip;

/// <summary>
/// A small key-value store that all nodes of the cluster share, for settings, counters and the assignment of work. All nodes see changes in the same order.
/// Requires <see cref="GossipOptions.Table"/>. Thread-safe.
/// </summary>
/// <remarks>
/// A few nodes, the voters, keep the data. If they have a <see cref="TableOptions.DataDirectory"/>, the data survives a shutdown of all nodes.
/// </remarks>
/// <example>
/// <code>
/// await node.Store.SetAsync("color", "blue");
/// var color = (await node.Store.GetAsync("color"))?.ReadText();
/// </code>
/// </example>
public sealed class GossipStore
{
    /// <summary>The longest key, in bytes of UTF-8: 512.</summary>
    public const int MaxKeySize = CoordinationLimits.MaxNameBytes;

    /// <summary>The largest value, in bytes: 65 536.</summary>
    public const int MaxValueSize = CoordinationLimits.MaxValueBytes;

    /// <summary>The largest size of all entries together, in bytes: 2 883 584. An entry's size is that of its key and its value, plus 48 bytes.</summary>
    public const int MaxSize = CoordinationLimits.MaxBytes - CoordinationLimits.LockReserve;

    /// <summary>The longest <see cref="SetOptions.TimeToLive"/>: 100 years.</summary>
    internal static readonly TimeSpan MaxTimeToLive = TimeSpan.FromDays(36_525);

    private readonly ICoordinationNode _node;
    private readonly MessageTypeRegistry _types;

    internal GossipStore(ICoordinationNode node, MessageTypeRegistry types) => (_node, _types) = (node, types);

    /// <summary>Reads an entry. The result includes every change that completed before the call.</summary>
    /// <param name="key">The key. Case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entry, or null if it does not exist.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<StoreEntry?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        return ToPublicEntry((await _node.ReadAsync(cancellationToken).ConfigureAwait(false)).Find(key));
    }

    /// <summary>
    /// Reads a consistent snapshot of all entries whose keys start with a prefix. The result includes every change that completed before the call.
    /// </summary>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entries, in ordinal order of their keys.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<IReadOnlyList<StoreEntry>> ListAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return [.. (await _node.ReadAsync(cancellationToken).ConfigureAwait(false)).List(prefix).Select(entry => ToPublicEntry(entry)!)];
    }

    /// <summary>Creates or overwrites an entry.</summary>
    /// <param name="key">The key, of at most <see cref="MaxKeySize"/> bytes. Case-sensitive.</param>
    /// <param name="value">The value, of at most <see cref="MaxValueSize"/> bytes.</param>
    /// <param name="options">Conditions, such as a version, and the lifetime of the entry. Default: no conditions, and the entry never expires.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still happen.</param>
    /// <returns>The new entry, or null when a condition did not hold and nothing was written.</returns>
    /// <exception cref="CoordinationLimitException">The key or the value is too large, or the store is full.</exception>
    /// <exception cref="CoordinationUnavailableException">
    /// No majority of the voters answered in time. <see cref="CoordinationUnavailableException.MayHaveHappened"/> indicates whether the write may still take
    /// effect.
    /// </exception>
    /// <exception cref="LockLostException">
    /// The lock in <see cref="SetOptions.While"/> or <see cref="SetOptions.BoundTo"/> is lost, so nothing was written.
    /// </exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="SetOptions.TimeToLive"/> is zero, negative or more than 100 years.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public async Task<StoreEntry?> SetAsync(string key, MessagePayload value, SetOptions? options = null, CancellationToken cancellationToken = default)
    {
        var result = await WriteAsync(CreateTransaction().Set(key, value, options), cancellationToken).ConfigureAwait(false);
        return result is null ? null : ToPublicEntry(new StoredEntry(key, value.Kind, value.Encoded, result.Version));
    }

    /// <summary>Writes an entry whose value is text, bytes or an object of a registered type.</summary>
    /// <typeparam name="T">
    /// The type: <see cref="string"/>, a byte array, <see cref="ReadOnlyMemory{T}"/> of bytes, <see cref="System.Text.Json.JsonElement"/>, or one of
    /// <see cref="GossipOptions.MessageTypes"/>.
    /// </typeparam>
    /// <inheritdoc cref="SetAsync(string, MessagePayload, SetOptions?, CancellationToken)"/>
    /// <exception cref="MessageTypeException">The type is not registered.</exception>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    public Task<StoreEntry?> SetAsync<T>(string key, T value, SetOptions? options = null, CancellationToken cancellationToken = default) =>
        SetAsync(key, _types.EncodeValue(value), options, cancellationToken);

    /// <summary>Removes an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="ifVersion">Removes the entry only if it still has this <see cref="StoreEntry.Version"/>. Default: null.</param>
    /// <param name="cancellationToken">Cancels the wait. The removal may still happen.</param>
    /// <returns>True if the entry was removed. False if it does not exist, or if its version differs from <paramref name="ifVersion"/>.</returns>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public async Task<bool> DeleteAsync(string key, long? ifVersion = null, CancellationToken cancellationToken = default)
    {
        var transaction = CreateTransaction().Delete(key);
        _ = ifVersion is { } version ? transaction.IfVersion(key, version) : transaction.IfExists(key);
        return await WriteAsync(transaction, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <summary>
    /// Atomically adds an amount to the whole number in an entry, so concurrent increments are never lost. An entry that does not exist counts as 0.
    /// </summary>
    /// <param name="key">The key, of at most <see cref="MaxKeySize"/> bytes.</param>
    /// <param name="amount">The amount, which can be negative.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still happen.</param>
    /// <returns>The new value of the entry.</returns>
    /// <exception cref="StoreNumberException">The entry is not a whole number, or the sum would be out of range.</exception>
    /// <exception cref="CoordinationLimitException">The key is too long, or the store is full.</exception>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public async Task<long> IncrementAsync(string key, long amount = 1, CancellationToken cancellationToken = default) =>
        (await WriteAsync(CreateTransaction().Increment(key, amount), cancellationToken).ConfigureAwait(false))!.Number;

    /// <summary>Commits several changes atomically: all of them if all conditions hold, otherwise none.</summary>
    /// <param name="build">A callback that adds the changes and conditions to the transaction.</param>
    /// <param name="cancellationToken">Cancels the wait. The changes may still happen.</param>
    /// <returns>Whether the conditions held. If not, nothing was changed.</returns>
    /// <exception cref="CoordinationLimitException">A key, a value or the transaction is too large, or the store is full.</exception>
    /// <exception cref="StoreNumberException">An incremented entry is not a whole number, or the sum would be out of range.</exception>
    /// <exception cref="LockLostException">
    /// A lock passed to <see cref="StoreTransaction.While"/>, <see cref="SetOptions.While"/> or <see cref="SetOptions.BoundTo"/> is lost, so nothing was
    /// written.
    /// </exception>
    /// <exception cref="CoordinationUnavailableException">No majority of the voters answered in time.</exception>
    /// <exception cref="GossipStateException">The node was not started, or has stopped.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <example>
    /// <code>
    /// var isMoved = await node.Store.CommitAsync(changes =&gt; changes.IfVersion("a", entry.Version).Delete("a").Set("b", entry.Value));
    /// </code>
    /// </example>
    public async Task<bool> CommitAsync(Action<StoreTransaction> build, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(build);
        var transaction = CreateTransaction();
        build(transaction);
        return await WriteAsync(transaction, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <summary>Returns the current entries, and then every change. If the node has not started yet, the enumeration waits until it has.</summary>
    /// <remarks>
    /// The store keeps at most its latest 1024 changes, and fewer if they are large or the store is nearly full. A reader that falls further behind gets only
    /// the current state of each changed entry, and <see cref="StoreChange.HasGap"/> is set on the first of these changes. The watch stays open while no
    /// majority of the voters is available, and ends when the node stops.
    /// </remarks>
    /// <param name="prefix">The key prefix, such as <c>config/</c>. Default: empty, for all entries.</param>
    /// <param name="after">
    /// The <see cref="StoreChange.Position"/> from which to resume an earlier watch. If the store has dropped some of the changes since then, the watch cannot
    /// replay them. It then returns all current entries, and sets <see cref="StoreChange.HasGap"/> on the first. Default: 0, to begin with the current entries.
    /// </param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    /// <exception cref="GossipStateException">The node stopped before the enumeration began.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="after"/> is negative.</exception>
    public async IAsyncEnumerable<StoreChange> WatchAsync(
        string prefix = "", long after = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        var reader = new StoreReader(prefix, after);
        await foreach (var state in _node.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (var (change, position, hasGap) in reader.Read(state))
            {
                yield return new StoreChange(change.Key, ToPublicEntry(change.Entry), position, hasGap);
            }
        }
    }

    private StoreTransaction CreateTransaction() => new(_types);

    private StoreEntry? ToPublicEntry(StoredEntry? entry) => entry is null ? null : new StoreEntry(entry, _types);

    /// <summary>Commits a transaction. Returns null if a condition did not hold.</summary>
    private async Task<CoordinationResult?> WriteAsync(StoreTransaction transaction, CancellationToken cancellationToken)
    {
        var write = transaction.Build();
        var coordination = await _node.GetCoordinationAsync(cancellationToken).ConfigureAwait(false);
        var result = transaction.HasLostLock
            ? new CoordinationResult(CoordinationOutcome.Ended, 0)
            : await coordination.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        switch (result.Outcome)
        {
            case CoordinationOutcome.Done:
                return result;
            case CoordinationOutcome.Refused:
                return null;
            case CoordinationOutcome.Ended:
                throw new LockLostException(transaction.LostLock.Name, "nothing was written.");
            case CoordinationOutcome.InvalidNumber:
                throw new StoreNumberException([.. write.Edits.OfType<AddToEntry>().Select(static edit => edit.Key)]);
            case CoordinationOutcome.Full:
                var size = (await coordination.ReadAsync(cancellationToken).ConfigureAwait(false)).Store.Bytes;
                throw new CoordinationLimitException(
                    "The size of the store in bytes", size + transaction.Size, MaxSize, "Delete entries, or let them expire with SetOptions.TimeToLive.");
            default:
                throw new CoordinationUnavailableException(
                    "The nodes that keep the store (the voters) do not support this kind of write. "
                    + "Update all nodes to the library version that this node runs.", mayHaveHappened: false);
        }
    }
}
