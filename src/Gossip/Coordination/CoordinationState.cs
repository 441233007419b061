using Gossip.Agreement;

namespace Gossip.Coordination;

/// <summary>Leases, locks and the store as the value of a register. Immutable. Applying an operation never throws.</summary>
internal sealed partial record CoordinationState : IRegisterState
{
    /// <summary>
    /// The distance from the highest known version of a lost register to the first version of its successor. Only the operations of the last few seconds
    /// can be unknown, and their number is always below this distance.
    /// </summary>
    public const long SuccessorJump = 1L << 32;

    public static CoordinationState Empty { get; } = new();

    /// <summary>
    /// The version, which rises with every change. Tokens, leases and places in line are versions, too, so no number is used twice.
    /// </summary>
    public long Version { get; init; }

    /// <summary>The time that coordinators have measured since the register was created. It does not advance while there is no coordinator.</summary>
    public TimeSpan Clock { get; init; }

    /// <summary>
    /// The pause after a succession, in which no lock is granted, because leases of the lost register may still be valid. Zero at any other time.
    /// </summary>
    public TimeSpan Pause { get; init; }

    /// <summary>The longest duration of any lease so far.</summary>
    public TimeSpan LongestLease { get; init; }

    public LockTable Locks { get; init; } = LockTable.Empty;

    public StoreEntries Store { get; init; } = StoreEntries.Empty;

    /// <summary>Fields that only later versions know.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    /// <summary>The lease time of this node's options. It is not part of the agreed value.</summary>
    public TimeSpan OwnLeaseTime { get; init; } = CoordinationLimits.DefaultLeaseTime;

    public long Height => Version;

    /// <summary>The size in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it, without the log of changes.</summary>
    public int Bytes => Locks.Bytes + Store.Bytes + Unknown.Length;

    /// <summary>Finds an entry of the store.</summary>
    public StoredEntry? Find(string key) => Store.Find(key);

    /// <summary>The entries whose keys begin with a text, in ordinal order.</summary>
    public IEnumerable<StoredEntry> List(string prefix) => Store.List(prefix);

    /// <summary>Gets the changes of the store after a version, the earliest first; null when the log no longer has all of them.</summary>
    public IEnumerable<StoredChange>? ChangesSince(long version) => Store.Log.Since(version);

    /// <summary>Finds a lock that is held or waited for.</summary>
    public LockState? FindLock(string name) => Locks.Locks.GetValueOrDefault(name);

    /// <summary>Finds the lease of a <see cref="LockRequest"/>.</summary>
    public NodeLease? FindLease(long number) => Locks.Leases.GetValueOrDefault(number);

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
    {
        var answer = new CoordinationResult(CoordinationOutcome.Unknown, Version);
        var after = OperationFormat.TryRead(change, out var read) ? Apply(read, out answer) : this;
        result = OperationFormat.Encode(answer);
        return after;
    }

    public ReadOnlyMemory<byte> Save() => CoordinationFormat.Encode(this);

    /// <summary>
    /// Creates the first change of a successor. All leases and locks of the lost register end. Their holders may not know that yet, so no lock is
    /// granted until the longest of these leases must have expired.
    /// </summary>
    public ReadOnlyMemory<byte> Succeed(long above)
    {
        var version = Math.Max(above, Version) + SuccessorJump;
        var store = Store;
        foreach (var entry in Store.Bound)
        {
            store = store.Remove(entry.Key, version);
        }

        return OperationFormat.Encode(new RestoreState(this with
        {
            Version = version,
            Pause = LongestLease > OwnLeaseTime ? LongestLease : OwnLeaseTime,
            Locks = LockTable.Empty with { IsPaused = true },
            Store = store with { Log = new ChangeLog(version, [], 0) },
        }));
    }
}
