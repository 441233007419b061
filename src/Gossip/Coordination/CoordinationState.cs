using System.Globalization;
using System.Text;
using Gossip.Agreement;

namespace Gossip.Coordination;

/// <summary>
/// The leases, the locks and the store. Together they form one register: a value that the voters agree on. Immutable. Applying an operation never throws.
/// </summary>
internal sealed record CoordinationState : IRegisterState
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

    /// <summary>Whether the larger limits apply. Once set, it stays set.</summary>
    public bool IsLarge { get; init; }

    public long Height => Version;

    /// <summary>Only their size limits the batches of a large state, so that a voter that restarts seldom needs the whole state.</summary>
    public int HistoryCapacity => IsLarge ? int.MaxValue : History.UsualCapacity;

    /// <summary>The size in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it, excluding the store's change log.</summary>
    public int Bytes => Locks.Bytes + Store.Bytes + Unknown.Length;

    /// <summary>The size of each share.</summary>
    public ShareSizes Shares => Store.Shares.Sizes with { Locks = Locks.Bytes };

    /// <summary>The size that <see cref="CoordinationLimits.MaxBytes"/> limits when a lease or a lock is added.</summary>
    private int LockBytes => IsLarge ? Locks.Bytes : Bytes;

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

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result) =>
        ApplyInBatch(change, out result) is var after && ReferenceEquals(after, this) ? this : after.EndBatch();

    public IRegisterState EndBatch() => TrimChangeLog();

    public IRegisterState ApplyInBatch(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
    {
        var operationResult = new CoordinationResult(CoordinationOutcome.Unsupported, Version);

        // Older library versions cannot decode a large value, so a small store treats it as they do.
        var isSupported = OperationFormat.TryRead(change, out var operation) && (IsLarge || (operation as WriteStore)?.FindLargeValue() is null);
        var after = isSupported ? ApplyInBatch(operation, out operationResult) : this;
        result = OperationFormat.Encode(operationResult);
        return after;
    }

    public ReadOnlyMemory<byte> Save() => CoordinationFormat.Encode(this);

    public IEnumerable<byte[]> PiecesSince(IRegisterState basis) => StatePiece.Between((CoordinationState)basis, this);

    public IRegisterState? WithPiece(ReadOnlySpan<byte> piece) => StatePiece.TryRead(piece, out var read) ? read.ApplyTo(this) : null;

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
            Store = store with { Log = new ChangeLog(version, [], 0) },
        };
    }

    /// <summary>
    /// Applies an operation. Returns a new object even if nothing changed, because the voters record an operation's result only when they get a new state.
    /// Without that record, a delayed duplicate of a refused operation could succeed after its client had received the refusal. Only a lease renewal returns
    /// this object, because a renewal is idempotent and needs no record.
    /// </summary>
    public CoordinationState Apply(CoordinationChange change, out CoordinationResult result) => ApplyInBatch(change, out result).TrimChangeLog();

    private CoordinationState ApplyInBatch(CoordinationChange change, out CoordinationResult result)
    {
        var baseState = (Version == 0 || Locks.IsPaused) && change.Floor > Version ? StartAtVersion(change.Floor) : this;
        (var after, result) = change switch
        {
            RenewLease renew => Renew(renew),
            OpenLease open => baseState.Open(open),
            CloseLease close => baseState.EndLeases([close.Lease]).WithResult(),
            SetWatching watch => baseState.Watch(watch),
            RequestLock request => baseState.Request(request),
            ReleaseLock release => baseState.Release(release),
            WriteStore write => baseState.Write(write),
            RaiseVersion raise => (Math.Max(raise.Above + 1, raise.Floor) is var first && first > Version ? StartAtVersion(first) : this).WithResult(),
            EnlargeStore => IsLarge ? WithResult() : (baseState with { IsLarge = true, Version = baseState.Version + 1 }).WithResult(number: 1),
            AdvanceTime time => baseState.Advance(time).WithResult(),
            RestoreState restore =>
                Version == 0 ? (restore.State with { LocalLeaseTime = LocalLeaseTime }).WithResult() : WithResult(CoordinationOutcome.Refused),
            _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Not an operation."),
        };
        return ReferenceEquals(after, this) && change is not RenewLease ? this with { } : after;
    }

    private CoordinationState StartAtVersion(long floor) =>
        this with { Version = floor, Store = Store with { Log = new ChangeLog(floor, [], 0, turnover: Store.Log.Turnover) } };

    private (CoordinationState After, CoordinationResult Result) WithResult(CoordinationOutcome outcome = CoordinationOutcome.Done, long number = 0) =>
        (this, new CoordinationResult(outcome, Version, number));

    private (CoordinationState After, CoordinationResult Result) Renew(RenewLease renew) => Locks.Leases.TryGetValue(renew.Lease, out var lease)
        ? (this, new CoordinationResult(CoordinationOutcome.Done, Version)
        {
            HeldLocks = lease.Requests.IsEmpty ? [] : [.. Locks.GrantsSince(renew.ListsAfter).Where(grant => grant.Lease == renew.Lease).Reverse()],
        })
        : WithResult(CoordinationOutcome.Ended);

    /// <summary>Opens a lease. First ends any earlier lease of the same node and generation, because the node has abandoned that lease.</summary>
    private (CoordinationState After, CoordinationResult Result) Open(OpenLease open)
    {
        var state = EndLeases(Locks.Leases.Where(lease => lease.Value.Owner == open.Owner).Select(lease => lease.Key));
        var number = state.Version + 1;
        var after = state with
        {
            Version = number,
            LongestLease = open.Duration > LongestLease ? open.Duration : LongestLease,
            Locks = state.Locks.AddLease(new NodeLease(open.Owner, open.Duration, open.Address) { Watches = open.Watches }, number),
        };
        return after.LockBytes > CoordinationLimits.MaxBytes ? WithResult(CoordinationOutcome.Full, after.LockBytes) : after.WithResult(number: number);
    }

    private (CoordinationState After, CoordinationResult Result) Watch(SetWatching watch) => Locks.Leases.ContainsKey(watch.Lease)
        ? (this with { Locks = Locks.Watch(watch.Lease, watch.Watches) }).WithResult()
        : WithResult(CoordinationOutcome.Ended);

    private (CoordinationState After, CoordinationResult Result) Request(RequestLock request)
    {
        if (!Locks.Leases.TryGetValue(request.Lease, out var lease))
        {
            return WithResult(CoordinationOutcome.Ended);
        }

        if (lease.Requests.TryGetValue(request.Request, out var claim))
        {
            var isHeld = Locks.Locks[claim.Lock].Holders.ContainsKey(claim.Key);
            return isHeld ? WithResult(number: claim.Key) : WithResult(CoordinationOutcome.Waiting);
        }

        var lockState = Locks.Locks.GetValueOrDefault(request.Name);
        if (lockState is not null && lockState.Permits != request.Terms.Permits)
        {
            return WithResult(CoordinationOutcome.PermitsMismatch, lockState.Permits);
        }

        if (!request.Waits && (Locks.IsPaused || lockState is { Waiting.IsEmpty: false } || lockState?.CanGrant(request.Terms.IsShared) == false))
        {
            return WithResult(CoordinationOutcome.Refused);
        }

        var version = Version;
        var locks = Locks.Add(request.Name, request.Terms, new LockRequest(request.Lease, request.Request, request.Terms.IsShared), ref version);
        var after = this with { Version = version, Locks = locks };
        return after.LockBytes > CoordinationLimits.MaxBytes ? WithResult(CoordinationOutcome.Full, after.LockBytes)
            : locks.Locks[request.Name].Holders.ContainsKey(version) ? after.WithResult(number: version)
            : after.WithResult(CoordinationOutcome.Waiting);
    }

    private (CoordinationState After, CoordinationResult Result) Release(ReleaseLock release)
    {
        List<long> ended = [];
        var version = Version;
        var locks = Locks.Remove(release.Lease, release.Request, release.Next, ref version, ended);
        return ReferenceEquals(locks, Locks) ? WithResult(CoordinationOutcome.Ended) : WithEndedLocks(locks, version, ended).WithResult();
    }

    private CoordinationState EndLeases(IEnumerable<long> leases)
    {
        List<long> ended = [];
        var (locks, version) = (Locks, Version);
        foreach (var lease in leases)
        {
            locks = locks.EndLease(lease, ref version, ended);
        }

        return ReferenceEquals(locks, Locks) ? this : WithEndedLocks(locks, version, ended);
    }

    /// <summary>Builds the state after locks or leases have ended, and removes the store entries that were bound to them.</summary>
    private CoordinationState WithEndedLocks(LockTable locks, long version, List<long> ended)
    {
        var store = Store;
        version++;
        foreach (var number in ended)
        {
            store = store.RemoveBoundTo(number, version);
        }

        return this with { Version = version, Locks = locks, Store = store };
    }

    private CoordinationState Advance(AdvanceTime time)
    {
        var state = EndLeases(time.ExpiredLeases);
        var clock = time.Clock > Clock ? time.Clock : Clock;
        var version = Version == 0 ? 0 : state.Version + 1; // stays 0 until an operation with a Floor sets the first version
        state = state with { Version = version, Clock = clock, Store = state.Store.Expire(clock, version) };
        return time.EndsPause && Locks.IsPaused
            ? state with { Pause = TimeSpan.Zero, Locks = state.Locks.Resume(ref version), Version = version }
            : state;
    }

    private (CoordinationState After, CoordinationResult Result) Write(WriteStore write)
    {
        foreach (var condition in write.Conditions)
        {
            if (!IsSatisfied(condition))
            {
                return WithResult(condition.Kind == StoreConditionKind.Held ? CoordinationOutcome.Ended : CoordinationOutcome.Refused);
            }
        }

        var (store, version, sum) = (Store, Version + 1, 0L);
        foreach (var edit in write.Edits)
        {
            switch (edit)
            {
                case SetEntry set when set.BoundTo > 0 && !Locks.IsInUse(set.BoundTo):
                    return WithResult(CoordinationOutcome.Ended);
                case SetEntry set:
                    store = store.Put(new StoredEntry(set.Key, set.Kind, set.Value, version)
                    {
                        Expires = set.TimeToLive > TimeSpan.Zero ? Clock + set.TimeToLive : TimeSpan.Zero,
                        BoundTo = set.BoundTo,
                    });
                    break;
                case AddToEntry add when StoreEntries.ComputeSum(store.Find(add.Key), add.Amount) is { } newValue:
                    var entry = store.Find(add.Key) ?? new StoredEntry(add.Key, PayloadKind.Text, default, version);
                    store = store.Put(entry with { Value = Encoding.UTF8.GetBytes(newValue.ToString(CultureInfo.InvariantCulture)), Version = version });
                    sum = newValue;
                    break;
                case AddToEntry:
                    return WithResult(CoordinationOutcome.InvalidNumber);
                default:
                    store = store.Remove(edit.Key, version);
                    break;
            }
        }

        return ReferenceEquals(store, Store) ? WithResult()
            : IsLarge ? CommitToLarge(store, version, sum, write.SparesOwnEntries)
            : CommitToSmall(store, version, sum);
    }

    private (CoordinationState After, CoordinationResult Result) CommitToSmall(StoreEntries store, long version, long sum) =>
        store.Bytes > Store.Bytes && store.Bytes + Unknown.Length + Math.Max(Locks.Bytes, CoordinationLimits.LockReserve) > CoordinationLimits.MaxBytes
            ? WithResult(CoordinationOutcome.Full)
            : (this with { Version = version, Store = store }).WithResult(number: sum);

    private (CoordinationState After, CoordinationResult Result) CommitToLarge(StoreEntries store, long version, long sum, bool sparesOwn)
    {
        if (store.Shares.SizesFor(sparesOwn).FindExcess(Store.Shares.SizesFor(sparesOwn)) is { } excess)
        {
            return (this, new CoordinationResult(CoordinationOutcome.Full, Version) { Share = excess });
        }

        var evicted = 0;
        for (; store.Shares.NextToEvict(sparesOwn) is { } key; evicted++)
        {
            store = store.Remove(key, version);
        }

        var share = evicted == 0 ? null : new ShareResult(ShareKind.Cache, Evicted: evicted);
        return (this with { Version = version, Store = store }, new CoordinationResult(CoordinationOutcome.Done, version, sum) { Share = share });
    }

    private bool IsSatisfied(in StoreCondition condition) => condition.Kind switch
    {
        StoreConditionKind.Absent => Find(condition.Key) is null,
        StoreConditionKind.Exists => Find(condition.Key) is not null,
        StoreConditionKind.Version => Find(condition.Key)?.Version == condition.Number,
        StoreConditionKind.Held => FindLock(condition.Key)?.Holders.ContainsKey(condition.Number) == true,
        _ => false,
    };

    /// <summary>Drops the oldest changes from the store's change log.</summary>
    private CoordinationState TrimChangeLog()
    {
        var log = Store.Log.Trim(Store);
        return ReferenceEquals(log, Store.Log) ? this : this with { Store = Store with { Log = log } };
    }
}
