using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>
/// The leases, the locks and the store. Together they form one register: a value that the voters agree on. Immutable. Applying an operation never throws.
/// </summary>
/// <remarks><see cref="LockRules"/> and <see cref="WriteRules"/> define the effect of the operations that users send.</remarks>
internal sealed record CoordinationState : IRegisterState
{
    /// <summary>
    /// The gap between the highest known version of a lost register and the first version of the register that replaces it (its successor). The lost register
    /// may have reached later versions in its last few seconds, which this gap covers. The <see cref="CoordinationChange.Floor"/> covers longer times.
    /// </summary>
    /// <remarks>
    /// Read as microseconds, the gap is about four seconds, which is less than a succession takes. So only an import can put versions ahead of the clocks.
    /// Such versions would fall when all nodes restart without data, because a new register starts at the current time.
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
    /// behind. It can stop while there are no entries with a time to live.
    /// </summary>
    public TimeSpan Clock { get; init; }

    /// <summary>
    /// The coordinator's wall clock when it committed <see cref="Clock"/>, as a <see cref="CoordinationChange.Floor"/>, or zero. No result depends on it. Only
    /// a large store has it, because nodes that do not know the field would count its bytes against the limit of a small one.
    /// </summary>
    public long ClockSetAt { get; init; }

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

    /// <summary>Whether the larger limits apply. Once set, it stays set.</summary>
    public bool IsLarge { get; init; }

    /// <summary>The <see cref="AppendToQueues.Limit"/> of the latest append. Zero before the first.</summary>
    public int BacklogLimit { get; init; }

    public long Height => Version;

    long IRegisterState.Steps => Version + Store.Log.AddedCount;

    public int DirectoryVersion => BacklogLimit > 0 ? ReplicaIdentity.QueuesVersion : ReplicaIdentity.SmallVersion;

    /// <summary>The number of batches kept for lagging voters. A large state is costly to send whole, so only their total size limits its batches.</summary>
    public int HistoryCapacity => IsLarge ? int.MaxValue : BatchHistory.UsualCapacity;

    /// <summary>The size in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it, excluding the store's change log.</summary>
    public int Bytes => Locks.Bytes + Store.Bytes + Unknown.Length;

    /// <summary>The size of each share.</summary>
    public ShareSizes Shares => Store.Shares.Sizes with { Locks = Locks.Bytes };

    /// <summary>Whether entries may have expired while the voters were down: the clock was last committed before a node's start.</summary>
    public bool IsClockOlderThan(long start) => ClockSetAt > 0 && ClockSetAt < start && !Store.Expiring.IsEmpty;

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
        var after = ApplyInBatch(change, out result);
        return ReferenceEquals(after, this) ? this : after.EndBatch();
    }

    public IRegisterState EndBatch() => EndStoreBatch();

    public IRegisterState ApplyInBatch(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
    {
        if (!OperationFormat.TryRead(change, out var operation) || !Supports(operation))
        {
            result = OperationFormat.Encode(new CoordinationResult(CoordinationOutcome.Unsupported, Version));
            return this;
        }

        var after = ApplyInBatch(operation, out var operationResult);
        result = OperationFormat.Encode(operationResult);
        return after;
    }

    public ReadOnlyMemory<byte> Save() => CoordinationFormat.Encode(this);

    public IEnumerable<byte[]> PiecesSince(IRegisterState basis) => StateSegment.Between((CoordinationState)basis, this);

    public IRegisterState? WithPiece(ReadOnlySpan<byte> piece) => StateSegment.TryRead(piece, out var read) ? read.ApplyTo(this) : null;

    public ReadOnlyMemory<byte> CreateSuccessorChange(long above) => OperationFormat.Encode(new RestoreState((CoordinationState)CreateSuccessor(above)));

    /// <summary>
    /// Creates the first state of a successor. All leases and locks of the lost register end. Their holders may not know that yet, so the successor grants no
    /// lock until the longest lease has certainly expired.
    /// </summary>
    public IRegisterState CreateSuccessor(long above)
    {
        var version = Math.Max(above, Version) + SuccessorVersionGap;
        var store = Store;
        foreach (var entry in Store.Bound)
        {
            store = store.Remove(entry.Key, version);
        }

        // This copy may lack the latest leases, or be empty. Their holders probably use this node's lease time or the default one.
        TimeSpan[] leaseTimes = [LongestLease, LocalLeaseTime, CoordinationLimits.DefaultLeaseTime];
        return this with
        {
            Version = version,
            Pause = leaseTimes.Max(),
            Locks = LockTable.Empty with { IsPaused = true },
            Store = store.EndBatch() with { Log = new ChangeLog(version, [], 0) },
        };
    }

    /// <summary>
    /// Applies an operation. Returns a new object even if nothing changed, because the voters record an operation's result only when they get a new state.
    /// Without that record, a delayed duplicate of a refused operation could succeed after its client had received the refusal. Only a lease renewal returns
    /// this object, because a renewal is idempotent and needs no record.
    /// </summary>
    public CoordinationState Apply(CoordinationChange change, out CoordinationResult result) => ApplyInBatch(change, out result).EndStoreBatch();

    /// <summary>Ends an operation with this state, and with a result that carries this state's version.</summary>
    public (CoordinationState After, CoordinationResult Result) WithResult(CoordinationOutcome outcome = CoordinationOutcome.Done, long number = 0) =>
        (this, new CoordinationResult(outcome, Version, number));

    /// <summary>In format 1, a large value is malformed. Logs are replayed, so a small store keeps that meaning.</summary>
    private bool Supports(CoordinationChange change) => IsLarge || change switch
    {
        WriteStore write => write.FindLargeValue() is null,
        AppendToQueues => false,
        _ => true,
    };

    private CoordinationState ApplyInBatch(CoordinationChange change, out CoordinationResult result)
    {
        // A floor applies only to a new register, and to a successor that has granted no lock yet.
        var takesFloor = Version == 0 || Locks.IsPaused;
        var start = takesFloor ? WithVersionAtLeast(change.Floor) : this;
        (var after, result) = change switch
        {
            RenewLease renew => LockRules.Renew(this, renew),
            OpenLease open => LockRules.Open(start, open),
            CloseLease close => LockRules.EndLeases(start, [close.Lease]).WithResult(),
            SetWatching watch => LockRules.Watch(start, watch),
            RequestLock request => LockRules.Request(start, request),
            ReleaseLock release => LockRules.Release(start, release),
            WriteStore write => WriteRules.Apply(start, write),
            AppendToQueues append => QueueRules.Apply(start, append),
            RaiseVersion raise => WithVersionAtLeast(Math.Max(raise.Above + 1, raise.Floor)).WithResult(),
            EnlargeStore when IsLarge => WithResult(),
            EnlargeStore => (start with { IsLarge = true, Version = start.Version + 1 }).WithResult(number: 1),
            AdvanceTime time => start.Advance(time).WithResult(),
            RestoreState restore when Version == 0 => (restore.State with { LocalLeaseTime = LocalLeaseTime }).WithResult(),
            RestoreState => WithResult(CoordinationOutcome.Refused),
            _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Not an operation."),
        };
        if (ReferenceEquals(after, this) && change is not RenewLease)
        {
            return this with { }; // a new object makes the voters record the result
        }

        return after;
    }

    private CoordinationState WithVersionAtLeast(long floor)
    {
        if (floor <= Version)
        {
            return this;
        }

        return this with { Version = floor, Store = Store with { Log = Store.Log.JumpTo(floor, Store) } };
    }

    private CoordinationState Advance(AdvanceTime time)
    {
        var state = LockRules.EndLeases(this, time.ExpiredLeases);
        var clock = time.Clock > Clock ? time.Clock : Clock;
        var version = Version == 0 ? 0 : state.Version + 1; // stays 0 until an operation with a Floor sets the first version
        state = state with { Version = version, Clock = clock, ClockSetAt = IsLarge ? time.Floor : 0, Store = state.Store.Expire(clock, version) };
        return time.EndsPause && Locks.IsPaused ? LockRules.EndPause(state) : state;
    }

    private CoordinationState EndStoreBatch()
    {
        var store = Store.EndBatch();
        return ReferenceEquals(store, Store) ? this : this with { Store = store };
    }
}
