using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The encoded parts of a <see cref="CoordinationState"/>. Its indexes and sizes are not encoded, and are rebuilt from these parts.</summary>
[WireMessage(KeepsUnknown = true)]
internal readonly partial record struct CoordinationSnapshot(
    [Field(1)] long Version,
    [Field(2, Max = CoordinationLimits.MaxNumber)] TimeSpan Clock,
    [Field(3, Max = CoordinationLimits.MaxNumber)] TimeSpan Pause,
    [Field(4, Max = CoordinationLimits.MaxNumber)] TimeSpan LongestLease,
    [Field(5)] ImmutableSortedDictionary<long, NodeLease> Leases,
    [Field(6)] ImmutableSortedDictionary<string, LockState> Locks,
    [Field(7)] IReadOnlyCollection<StoredEntry> Entries,
    [Field(8)] long LogStart,
    [Field(9)] IEnumerable<(bool IsCurrent, StoredChange Change)> Changes,
    ReadOnlyMemory<byte> Unknown)
{
    /// <inheritdoc cref="CoordinationState.ClockSetAt"/>
    [Field(10)]
    public long ClockSetAt { get; init; }

    /// <summary>The clock that was set then. A node that does not know these fields keeps them while its clock goes on.</summary>
    [Field(11, Max = CoordinationLimits.MaxNumber)]
    public TimeSpan ClockSetTo { get; init; }

    /// <summary>Writes a state. Its entries and changes are taken directly from the store, without a copy.</summary>
    public static void Write(ref WireWriter writer, CoordinationState state) => Write(ref writer, state, state.Store.Entries);

    /// <summary>Writes all of a state except its entries.</summary>
    public static void WriteRest(ref WireWriter writer, CoordinationState state) => Write(ref writer, state, EntryTree.Empty);

    /// <summary>Builds the state, with the saved entries added to those of a store. Returns null if the parts contradict each other.</summary>
    public CoordinationState? Restore(StoreEntries loaded) => RestoreLocks() is { } locks && RestoreStore(loaded) is { } store
        ? new()
        {
            Version = Version,
            Clock = Clock,
            ClockSetAt = ClockSetTo == Clock ? ClockSetAt : 0,
            Pause = Pause,
            LongestLease = LongestLease,
            Locks = locks,
            Store = store,
            Unknown = Unknown,
        }
        : null;

    private static void Write(ref WireWriter writer, CoordinationState state, EntryTree entries)
    {
        var locks = state.Locks;
        var logStart = state.Store.Log.StartVersion;
        CoordinationSnapshot saved =
            new(state.Version, state.Clock, state.Pause, state.LongestLease, locks.Leases, locks.Locks, [], logStart, [], state.Unknown);
        if (state.ClockSetAt > 0)
        {
            saved = saved with { ClockSetAt = state.ClockSetAt, ClockSetTo = state.Clock };
        }

        Write(ref writer, saved, entries, state.Store);
    }

    private static void WriteEntries(ref WireWriter writer, int field, IEnumerable<StoredEntry> _, EntryTree entries)
    {
        foreach (var entry in entries)
        {
            StoredEntry.Write(ref writer, field, entry);
        }
    }

    private static void WriteChanges(ref WireWriter writer, int field, IEnumerable<(bool, StoredChange)> _, StoreEntries store)
    {
        foreach (var change in store.Log.All)
        {
            var isCurrent = change.Entry is { } entry && store.Find(entry.Key)?.Version == entry.Version;
            StoredChange.Write(ref writer, field, isCurrent, isCurrent ? change with { Entry = null } : change);
        }
    }

    /// <summary>Returns null if a request refers to an unknown lease, or if two requests of a lease have the same number.</summary>
    private LockTable? RestoreLocks()
    {
        var requests = Leases.ToDictionary(static lease => lease.Key, static _ => ImmutableSortedDictionary.CreateBuilder<long, (string, long)>());
        var grants = ImmutableSortedSet.CreateBuilder<LockGrant>();
        var bytes = 0;
        foreach (var (name, state) in Locks)
        {
            bytes += LockTable.SizeOf(name, state);
            foreach (var (key, request) in state.Holders.Concat(state.Waiting))
            {
                if (!requests.TryGetValue(request.Lease, out var leaseRequests) || !leaseRequests.TryAdd(request.Number, (name, key)))
                {
                    return null;
                }

                bytes += LockTable.SizeOf(request);
            }

            grants.UnionWith(state.Holders.Select(static holder => new LockGrant(holder.Key, holder.Value.Lease, holder.Value.Number)));
        }

        return LockTable.Empty with
        {
            Leases = Leases.ToImmutableSortedDictionary(static lease => lease.Key, lease => lease.Value with { Requests = requests[lease.Key].ToImmutable() }),
            Locks = Locks,
            Names = SortedNames.Empty.Union(Locks.Keys),
            Watching = [.. Leases.Where(static lease => lease.Value.Watches).Select(static lease => lease.Key)],
            Grants = grants.ToImmutable(),
            Changed = new HolderChanges(Version),
            Bytes = bytes + Leases.Values.Sum(LockTable.SizeOf),
            IsPaused = Pause > TimeSpan.Zero,
        };
    }

    /// <summary>Returns null if two entries have the same key.</summary>
    private StoreEntries? RestoreStore(StoreEntries loaded)
    {
        if (loaded.Load([.. Entries.Select(static entry => new EntryEdit(entry.Key, entry))]) is not { } store)
        {
            return null;
        }

        var log = Changes.Select(item => item.IsCurrent ? item.Change with { Entry = store.Find(item.Change.Key) } : item.Change).ToImmutableArray();
        return store with
        {
            Log = new ChangeLog(LogStart, log, log.Sum(ChangeLog.SizeOf) + Changes.Sum(static item => item.Change.Entry?.Value.Length ?? 0)),
        };
    }
}
