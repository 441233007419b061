using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>Collects the decoded parts of a <see cref="CoordinationState"/>, and rebuilds the indexes and sizes that are not encoded.</summary>
internal sealed class CoordinationStateBuilder
{
    public Dictionary<long, NodeLease> Leases { get; } = [];

    public Dictionary<string, LockState> LocksByName { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, StoredEntry> Entries { get; } = new(StringComparer.Ordinal);

    public List<(StoredChange Change, bool IsCurrent)> Changes { get; } = [];

    /// <summary>
    /// Builds the leases and locks. Returns null if a request refers to an unknown lease, or if two requests of a lease have the same number.
    /// </summary>
    public LockTable? BuildLocks(bool isPaused)
    {
        var requests = Leases.Keys.ToDictionary(static number => number, static _ => ImmutableSortedDictionary.CreateBuilder<long, (string, long)>());
        var grants = ImmutableSortedSet.CreateBuilder<LockGrant>();
        var bytes = 0;
        foreach (var (name, state) in LocksByName)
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
            Locks = LocksByName.ToImmutableSortedDictionary(StringComparer.Ordinal),
            Watching = [.. Leases.Where(static lease => lease.Value.Watches).Select(static lease => lease.Key)],
            Grants = grants.ToImmutable(),
            Bytes = bytes + Leases.Values.Sum(LockTable.SizeOf),
            IsPaused = isPaused,
        };
    }

    public StoreEntries BuildStore(long logStart)
    {
        var changes = Changes.Select(item => item.IsCurrent ? item.Change with { Entry = Entries.GetValueOrDefault(item.Change.Key) } : item.Change)
            .ToImmutableList();
        var replacedBytes = Changes.Sum(static item => item.Change.Entry?.Value.Length ?? 0);
        return StoreEntries.Empty with
        {
            Entries = Entries.Values.ToImmutableSortedSet(StoredEntry.ByKey),
            Expiring = [.. Entries.Values.Where(static entry => entry.Expires > TimeSpan.Zero)
                .Select(static entry => new EntryIndexKey(entry.Expires.Ticks, entry.Key))],
            Bound = [.. Entries.Values.Where(static entry => entry.BoundTo > 0).Select(static entry => new EntryIndexKey(entry.BoundTo, entry.Key))],
            Bytes = Entries.Values.Sum(StoreEntries.SizeOf),
            Log = new ChangeLog(logStart, changes, changes.Sum(ChangeLog.SizeOf) + replacedBytes),
        };
    }
}
