using System.Runtime.CompilerServices;
using Gossip.Coordination;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip;

/// <inheritdoc cref="IGossipStore"/>
public sealed class GossipStore : IGossipStore
{
    /// <summary>The longest key, in bytes of UTF-8: 512.</summary>
    public const int MaxKeySize = CoordinationLimits.MaxNameBytes;

    /// <summary>The largest value, in bytes: 1 048 576. It is 65 536 until all nodes run a library version with this limit.</summary>
    public const int MaxValueSize = CoordinationLimits.MaxValueBytes;

    /// <summary>
    /// The largest size of all entries together, in bytes: 67 108 864. An entry's size is that of its key and its value, plus 48 bytes. Orleans and the cache
    /// have reserves, which leave the application's own entries 51 MiB. The limit is 2 883 584 until all nodes run a library version with this one.
    /// </summary>
    public const int MaxSize = CoordinationLimits.LargeStoreBytes;

    /// <summary>The longest <see cref="SetOptions.TimeToLive"/>: 100 years.</summary>
    internal static readonly TimeSpan MaxTimeToLive = TimeSpan.FromDays(36_525);

    private readonly INodeContext _node;
    private readonly StoreValueEncoder _encoder;
    private readonly CoordinationSource _source;
    private readonly MessageTypeRegistry _types;
    private readonly bool _hidesLibraryEntries;
    private Counter _evictions;

    internal GossipStore(INodeContext node, CoordinationSource source, MessageTypeRegistry types)
    {
        _node = node;
        _source = source;
        _types = types;
        _encoder = new StoreValueEncoder(types);
        _hidesLibraryEntries = true;
        Queues = new StoreQueues(node, source);
        Unrestricted = new(this);
        node.Meter.Counter(
            "gossip.store.evictions", "{entry}", "Cache entries that were evicted by this node's writes.", () => Unrestricted._evictions.Value);
    }

    private GossipStore(GossipStore restricted)
    {
        _node = restricted._node;
        _source = restricted._source;
        _types = restricted._types;
        _encoder = restricted._encoder;
        Queues = restricted.Queues;
        Unrestricted = this;
    }

    /// <summary>The same store with the <see cref="LibraryEntries"/>, for the library's packages, backups and the tool.</summary>
    internal GossipStore Unrestricted { get; }

    internal StoreQueues Queues { get; }

    /// <summary>For reads that need the version of the store.</summary>
    internal CoordinationSource Source => _source;

    /// <inheritdoc/>
    public Task<StoreEntry?> GetAsync(string key, CancellationToken cancellationToken = default) => GetAtLeastAsync(key, version: 0, cancellationToken);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoreEntry>> ListAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var answer = await _source.ReadAllAsync(new StoreQuery(ReadKind.Entries, prefix), cancellationToken).ConfigureAwait(false);
        return [.. answer.Entries.Where(Shows).Select(entry => new StoreEntry(entry, _types))];
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<StoreEntry> EnumerateAsync(string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var coordination = await _source(cancellationToken).ConfigureAwait(false);
        await foreach (var page in coordination.ListAsync(prefix, cancellationToken).ConfigureAwait(false))
        {
            foreach (var entry in page.Entries.Where(Shows))
            {
                yield return new StoreEntry(entry, _types);
            }
        }
    }

    /// <inheritdoc cref="SetAsync{T}"/>
    public async Task<StoreEntry?> SetAsync(string key, MessagePayload value, SetOptions? options = null, CancellationToken cancellationToken = default)
    {
        var result = await WriteAsync(CreateTransaction().Set(key, value, options), cancellationToken).ConfigureAwait(false);
        return result is null ? null : StoreEntry.Create(key, value, result.Version, _types);
    }

    /// <inheritdoc/>
    public Task<StoreEntry?> SetAsync<T>(string key, T value, SetOptions? options = null, CancellationToken cancellationToken = default) =>
        SetAsync(key, _encoder.Encode(value), options, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> DeleteAsync(string key, long? ifVersion = null, CancellationToken cancellationToken = default)
    {
        var transaction = CreateTransaction().Delete(key);
        if (ifVersion is { } version)
        {
            transaction.IfVersion(key, version);
        }
        else
        {
            transaction.IfExists(key);
        }

        return await WriteAsync(transaction, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <inheritdoc/>
    public async Task<long> IncrementAsync(string key, long amount = 1, CancellationToken cancellationToken = default) =>
        (await WriteAsync(CreateTransaction().Increment(key, amount), cancellationToken).ConfigureAwait(false))!.Number;

    /// <inheritdoc/>
    public async Task<bool> CommitAsync(Action<StoreTransaction> build, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(build);
        var transaction = CreateTransaction();
        build(transaction);
        return await WriteAsync(transaction, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<StoreChange> WatchAsync(
        string prefix = "", long after = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        var cursor = new WatchCursor(prefix, after) { HidesLibraryEntries = _hidesLibraryEntries };
        await foreach (var answer in _source.WatchAsync(_node, () => cursor.Question, cancellationToken).ConfigureAwait(false))
        {
            foreach (var (change, position, hasGap) in cursor.Read(answer))
            {
                yield return new StoreChange(change.Key, ToPublicEntry(change.Entry), position, hasGap);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<StoreBackup> ExportAsync(Stream destination, string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        if (prefix is not "")
        {
            CoordinationLimitException.ValidateName(prefix, "the prefix");
        }

        var coordination = await _source(cancellationToken).ConfigureAwait(false);
        using var writer = new BackupWriter(destination, cancellationToken);
        return await writer.WriteAsync(coordination.ListAsync(prefix, cancellationToken), prefix, _node.TimeProvider.GetUtcNow()).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<StoreBackup> ImportAsync(Stream source, ImportOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(source);
        options ??= new ImportOptions();
        ArgumentNullException.ThrowIfNull(options.Prefix, nameof(options));
        return new StoreImport(Unrestricted, _source, options, cancellationToken).RunAsync(source, _node.TimeProvider.GetUtcNow());
    }

    /// <summary>Reads an entry, with <paramref name="version"/> as the <see cref="StoreQuery.NeededVersion"/>.</summary>
    internal async Task<StoreEntry?> GetAtLeastAsync(string key, long version, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ThrowIfReserved(key);
        var answer = await _source.ReadAsync(new StoreQuery(ReadKind.Entry, key) { NeededVersion = version }, cancellationToken).ConfigureAwait(false);
        return ToPublicEntry(answer.Entries.FirstOrDefault(Shows));
    }

    /// <summary>Enumerates the entries with a prefix from one key on, and before another.</summary>
    internal async IAsyncEnumerable<StoreEntry> EnumerateRangeAsync(
        string prefix, string from, string until, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var coordination = await _source(cancellationToken).ConfigureAwait(false);
        var question = new StoreQuery(ReadKind.Entries, prefix) { From = from, Until = until };
        while (question is not null)
        {
            var page = await coordination.ReadAsync(question, cancellationToken).ConfigureAwait(false);
            question = page.Next;
            foreach (var entry in page.Entries)
            {
                yield return new StoreEntry(entry, _types);
            }
        }
    }

    private StoreTransaction CreateTransaction() => new(_encoder);

    private bool Shows(StoredEntry entry) => !_hidesLibraryEntries || !LibraryEntries.Contains(entry);

    private void ThrowIfReserved(string key)
    {
        if (_hidesLibraryEntries)
        {
            LibraryEntries.ThrowIfReserved(key);
        }
    }

    private StoreEntry? ToPublicEntry(StoredEntry? entry) => entry is null ? null : new StoreEntry(entry, _types);

    /// <summary>Commits a transaction. Returns null if a condition did not hold.</summary>
    private Task<CoordinationResult?> WriteAsync(StoreTransaction transaction, CancellationToken cancellationToken)
    {
        var write = transaction.Build();
        foreach (var edit in write.Edits)
        {
            ThrowIfReserved(edit.Key);
        }

        foreach (var condition in write.Conditions)
        {
            if (condition.Kind != StoreConditionKind.Held)
            {
                ThrowIfReserved(condition.Key);
            }
        }

        return WriteAsync(transaction, write, cancellationToken);
    }

    private async Task<CoordinationResult?> WriteAsync(StoreTransaction transaction, WriteStore write, CancellationToken cancellationToken)
    {
        var coordination = await _source(cancellationToken).ConfigureAwait(false);
        var result = transaction.HasLostLock
            ? new CoordinationResult(CoordinationOutcome.Ended, 0)
            : await coordination.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        switch (result.Outcome)
        {
            case CoordinationOutcome.Done:
                if (result.Share is { } share)
                {
                    Unrestricted._evictions.Add(share.Evicted);
                }

                return result;
            case CoordinationOutcome.Refused:
                return null;
            case CoordinationOutcome.Ended:
                throw new LockLostException(transaction.LostLock.Name, "nothing was written.");
            case CoordinationOutcome.InvalidNumber:
                throw new StoreNumberException([.. write.Edits.OfType<AddToEntry>().Select(static edit => edit.Key)]);
            case CoordinationOutcome.Full when result.Share is { } full:
                throw StoreUpgrader.CreateError(full);
            default:
                throw new CoordinationUnavailableException(
                    "The store's voters do not support this kind of write. "
                    + "Upgrade all nodes to the library version that this node runs.", mayHaveHappened: false);
        }
    }
}
