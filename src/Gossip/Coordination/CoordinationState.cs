using Gossip.Agreement;

namespace Gossip.Coordination;

/// <summary>
/// The leases, the locks and the store. Together they form one register: a value that the voters agree on. Immutable. Applying an operation never throws.
/// </summary>
internal sealed partial record CoordinationState : IRegisterState
{
    /// <summary>
    /// The gap between the highest known version of a lost register and the first version of the register that replaces it (its successor). The lost register
    /// may have reached later versions in its last few seconds, which this gap covers. The <see cref="CoordinationChange.Floor"/> covers longer times.
    /// </summary>
    /// <remarks>
    /// As a number of microseconds, the gap is shorter than a succession takes. Versions therefore never run ahead of the clocks. If they did, they would fall
    /// when all nodes restart without data, because a new register starts at the current time.
    /// </remarks>
    public const long SuccessorVersionGap = 1L << 22;

    public static CoordinationState Empty { get; } = new();

    /// <summary>
    /// The version, which rises with every change that users can observe. Fencing tokens, lease numbers and queue positions are drawn from the same counter, so
    /// no number is used twice.
    /// </summary>
    public long Version { get; init; }

    /// <summary>
    /// The register's clock, by which entries expire. It starts at zero. The coordinator (the node that proposes changes) commits it, so this value can lag
    /// behind. It stops while all voters are down, and can stop while there are no entries with a time to live.
    /// </summary>
    public TimeSpan Clock { get; init; }

    /// <summary>
    /// How long this register must wait before it grants locks, after it has replaced a lost register whose leases may still be valid. Zero once that wait is
    /// over, and for a register that replaced none.
    /// </summary>
    public TimeSpan Pause { get; init; }

    /// <summary>The longest duration of any lease so far.</summary>
    public TimeSpan LongestLease { get; init; }

    public LockTable Locks { get; init; } = LockTable.Empty;

    public StoreEntries Store { get; init; } = StoreEntries.Empty;

    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    /// <summary>The lease duration that this node uses. It is local, and not part of the value that the voters agree on.</summary>
    public TimeSpan LocalLeaseTime { get; init; } = CoordinationLimits.DefaultLeaseTime;

    /// <summary>
    /// The register from which a watch read this state. It is local too. Versions of different registers cannot be compared, because the later one may have
    /// started from a clock that was set back.
    /// </summary>
    public Guid Register { get; init; }

    public long Height => Version;

    /// <summary>The size in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it, excluding the store's change log.</summary>
    public int Bytes => Locks.Bytes + Store.Bytes + Unknown.Length;

    /// <summary>Finds an entry of the store.</summary>
    public StoredEntry? Find(string key) => Store.Find(key);

    /// <summary>Lists the entries whose keys start with a prefix, in ordinal order.</summary>
    public IEnumerable<StoredEntry> List(string prefix) => Store.List(prefix);

    /// <summary>Gets the store's changes after a version, oldest first. Returns null if the change log has dropped some of them.</summary>
    public IEnumerable<StoredChange>? ChangesSince(long version) => Store.Log.Since(version);

    /// <summary>Finds a lock that is held or waited for.</summary>
    public LockState? FindLock(string name) => Locks.Locks.GetValueOrDefault(name);

    /// <summary>Finds the lease of a <see cref="LockRequest"/>.</summary>
    public NodeLease? FindLease(long number) => Locks.Leases.GetValueOrDefault(number);

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
    {
        var operationResult = new CoordinationResult(CoordinationOutcome.Unsupported, Version);
        var after = OperationFormat.TryRead(change, out var operation) ? Apply(operation, out operationResult) : this;
        result = OperationFormat.Encode(operationResult);
        return after;
    }

    public ReadOnlyMemory<byte> Save() => CoordinationFormat.Encode(this);

    /// <summary>
    /// Creates the change that initializes a successor from this state. All leases and locks of the lost register end. Their holders may not know that yet, so
    /// the successor grants no lock until the longest lease has certainly expired.
    /// </summary>
    public ReadOnlyMemory<byte> CreateSuccessorChange(long above)
    {
        var version = Math.Max(above, Version) + SuccessorVersionGap;
        var store = Store;
        foreach (var entry in Store.Bound)
        {
            store = store.Remove(entry.Key, version);
        }

        // This copy may lack the latest leases, or be empty. Their holders probably use this node's lease time or the default one.
        TimeSpan[] leaseTimes = [LongestLease, LocalLeaseTime, CoordinationLimits.DefaultLeaseTime];
        return OperationFormat.Encode(new RestoreState(this with
        {
            Version = version,
            Pause = leaseTimes.Max(),
            Locks = LockTable.Empty with { IsPaused = true },
            Store = store with { Log = new ChangeLog(version, [], 0) },
        }));
    }
}
