using Gossip.Coordination;
using Gossip.Messaging;

namespace Gossip;

/// <summary>
/// A set of store changes that are applied atomically: all of them if all conditions hold, otherwise none. See <see cref="GossipStore.CommitAsync"/>.
/// </summary>
/// <remarks>The methods are virtual so that a test can record them with a mock.</remarks>
public class StoreTransaction
{
    /// <summary>The maximum number of changes in one transaction: 128. The same limit applies separately to its conditions.</summary>
    public const int MaxCount = CoordinationLimits.MaxEdits;

    /// <summary>The largest size of the changes of one transaction, in bytes: 2 883 584. A change's size is that of its key and its value, plus 48.</summary>
    public const int MaxSize = CoordinationLimits.SmallStoreBytes;

    private readonly StoreValueEncoder _encoder;
    private readonly List<StoreCondition> _conditions = [];
    private readonly Dictionary<string, StoreEdit> _edits = new(StringComparer.Ordinal);
    private readonly List<GossipLock> _locks = [];

    /// <summary>Creates an empty transaction, for a test of the callback that fills it.</summary>
    public StoreTransaction() => _encoder = new StoreValueEncoder(new MessageTypeRegistry());

    internal StoreTransaction(StoreValueEncoder encoder) => _encoder = encoder;

    /// <summary>The size of the changes in bytes.</summary>
    internal long Size { get; private set; }

    /// <summary>
    /// The lock to name in the error when the transaction fails because a lock was lost. It is the first lock known to be lost, or else the transaction's first
    /// lock.
    /// </summary>
    internal GossipLock LostLock => _locks.Find(static held => !held.IsHeld) ?? _locks[0];

    /// <summary>Whether this node knows that a lock of the transaction is lost or released. The voters may learn of that only later.</summary>
    internal bool HasLostLock => _locks.Exists(static held => !held.IsHeld);

    /// <summary>Commits only if an entry does not exist.</summary>
    /// <param name="key">The key.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public virtual StoreTransaction IfAbsent(string key) => AddCondition(StoreConditionKind.Absent, key);

    /// <summary>Commits only if an entry exists.</summary>
    /// <param name="key">The key.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public virtual StoreTransaction IfExists(string key) => AddCondition(StoreConditionKind.Exists, key);

    /// <summary>Commits only if an entry still has the given version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The <see cref="StoreEntry.Version"/>.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text.</exception>
    public virtual StoreTransaction IfVersion(string key, long version) => AddCondition(StoreConditionKind.Version, key, version);

    /// <summary>
    /// Commits only if a lock is still held. This node checks the lock before it sends the commit, and the store checks it at the moment of the commit.
    /// If the lock is lost or released, the commit throws a <see cref="LockLostException"/>.
    /// </summary>
    /// <param name="held">The lock.</param>
    /// <returns>This transaction.</returns>
    public virtual StoreTransaction While(GossipLock held)
    {
        ArgumentNullException.ThrowIfNull(held);
        _locks.Add(held);
        return AddCondition(StoreConditionKind.Held, held.Name, held.Token);
    }

    /// <summary>Writes an entry.</summary>
    /// <param name="key">The key. A transaction can change each key only once.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">The lifetime of the entry, and conditions to add to the transaction.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key or the value is too large.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text, or the transaction already changes it.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="SetOptions.TimeToLive"/> is zero, negative or more than 100 years.</exception>
    public virtual StoreTransaction Set(string key, MessagePayload value, SetOptions? options = null)
    {
        options ??= new SetOptions();
        CoordinationLimitException.ValidateName(key, "the key");
        value = StoredBundle.Flatten(value);
        var size = CheckedSize(key, value);
        if (options.TimeToLive is { } time && (time <= TimeSpan.Zero || time > GossipStore.MaxTimeToLive))
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), time, "SetOptions.TimeToLive must be more than zero and at most 100 years. Leave it null for entries that never expire.");
        }

        AddConditions(key, options);
        if (options.BoundTo is { } boundLock)
        {
            _locks.Add(boundLock);
        }

        AddEdit(new SetEntry(key, value.Kind, value.Encoded, options.TimeToLive ?? default, options.BoundTo?.Token ?? 0), size);
        return this;
    }

    /// <summary>Writes an entry whose value is text, a number, bytes, or an object of your own.</summary>
    /// <typeparam name="T">The type. It needs no registration, except with trimming.</typeparam>
    /// <inheritdoc cref="Set(string, MessagePayload, SetOptions?)"/>
    /// <exception cref="PayloadException">The value cannot be encoded, or could not be read back.</exception>
    public virtual StoreTransaction Set<T>(string key, T value, SetOptions? options = null) => Set(key, _encoder.Encode(value), options);

    /// <summary>Removes an entry, if it exists.</summary>
    /// <param name="key">The key. A transaction can change each key only once.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text, or the transaction already changes it.</exception>
    public virtual StoreTransaction Delete(string key) => AddEdit(new DeleteEntry(CoordinationLimitException.ValidateName(key, "the key")));

    /// <summary>Adds an amount to the whole number in an entry. An entry that does not exist counts as 0.</summary>
    /// <param name="key">The key. A transaction can change each key only once.</param>
    /// <param name="amount">The amount, which can be negative.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="CoordinationLimitException">The key is too long.</exception>
    /// <exception cref="ArgumentException">The key is empty or not valid text, or the transaction already changes it.</exception>
    public virtual StoreTransaction Increment(string key, long amount) =>
        AddEdit(new AddToEntry(CoordinationLimitException.ValidateName(key, "the key"), amount));

    internal WriteStore Build()
    {
        var count = Math.Max(_conditions.Count, _edits.Count);
        if (count > MaxCount)
        {
            throw new CoordinationLimitException("The number of changes or conditions in the transaction", count, MaxCount, "Split the transaction.");
        }

        if (Size > MaxSize)
        {
            throw new CoordinationLimitException("The size of the transaction in bytes", Size, MaxSize, "Write less data in one transaction.");
        }

        return new WriteStore([.. _conditions], [.. _edits.Values]) { SparesOwnEntries = true };
    }

    private static int CheckedSize(string key, in MessagePayload value) => value.Size <= GossipStore.MaxValueSize
        ? value.Size
        : throw new CoordinationLimitException(
            $"The size in bytes of the value of '{key}'", value.Size, GossipStore.MaxValueSize, "Keep large data elsewhere, and store only its location.");

    private void AddConditions(string key, SetOptions options)
    {
        if (options.IfAbsent)
        {
            IfAbsent(key);
        }

        if (options.IfVersion is { } version)
        {
            IfVersion(key, version);
        }

        if (options.While is { } held)
        {
            While(held);
        }
    }

    private StoreTransaction AddCondition(StoreConditionKind kind, string key, long number = 0)
    {
        _conditions.Add(new StoreCondition(kind, CoordinationLimitException.ValidateName(key, "the key"), number));
        return this;
    }

    private StoreTransaction AddEdit(StoreEdit edit, int size = 0)
    {
        Size += System.Text.Encoding.UTF8.GetByteCount(edit.Key) + size + CoordinationLimits.Overhead;
        return _edits.TryAdd(edit.Key, edit)
            ? this
            : throw new ArgumentException($"The transaction changes '{edit.Key}' twice. Change each key once.", nameof(edit));
    }
}
