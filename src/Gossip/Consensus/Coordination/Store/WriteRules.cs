using System.Globalization;
using System.Text;

namespace Gossip.Coordination;

/// <summary>Applies a write to the agreed state. Voters replay writes, so all library versions must compute the same state.</summary>
internal static class WriteRules
{
    /// <summary>Checks the conditions, edits a copy of the entries, and checks the limits. Any failure returns the unchanged state.</summary>
    public static (CoordinationState After, CoordinationResult Result) Apply(CoordinationState state, WriteStore write)
    {
        foreach (var condition in write.Conditions)
        {
            if (!IsSatisfied(state, condition))
            {
                return state.WithResult(condition.Kind == StoreConditionKind.Held ? CoordinationOutcome.Ended : CoordinationOutcome.Refused);
            }
        }

        var store = state.Store;
        var version = state.Version + 1;
        var sum = 0L;
        foreach (var edit in write.Edits)
        {
            switch (edit)
            {
                case SetEntry set when set.BoundTo > 0 && !state.Locks.IsInUse(set.BoundTo):
                    return state.WithResult(CoordinationOutcome.Ended);
                case SetEntry set:
                    var expires = set.TimeToLive > TimeSpan.Zero ? state.Clock + set.TimeToLive : TimeSpan.Zero;
                    store = store.Put(new StoredEntry(set.Key, set.Kind, set.Value, version) { Expires = expires, BoundTo = set.BoundTo });
                    break;
                case AddToEntry add when StoreEntries.ComputeSum(store.Find(add.Key), add.Amount) is { } newValue:
                    var entry = store.Find(add.Key) ?? new StoredEntry(add.Key, PayloadKind.Text, default, version);
                    store = store.Put(entry with { Value = Encoding.UTF8.GetBytes(newValue.ToString(CultureInfo.InvariantCulture)), Version = version });
                    sum = newValue;
                    break;
                case AddToEntry:
                    return state.WithResult(CoordinationOutcome.InvalidNumber);
                default:
                    store = store.Remove(edit.Key, version);
                    break;
            }
        }

        if (ReferenceEquals(store, state.Store))
        {
            return state.WithResult();
        }

        return state.IsLarge ? CommitToLarge(state, store, version, sum, write.SparesOwnEntries) : CommitToSmall(state, store, version, sum);
    }

    private static bool IsSatisfied(CoordinationState state, in StoreCondition condition) => condition.Kind switch
    {
        StoreConditionKind.Absent => state.Find(condition.Key) is null,
        StoreConditionKind.Exists => state.Find(condition.Key) is not null,
        StoreConditionKind.Version => state.Find(condition.Key)?.Version == condition.Number,
        StoreConditionKind.Held => state.FindLock(condition.Key)?.Holders.ContainsKey(condition.Number) == true,
        _ => false,
    };

    private static (CoordinationState After, CoordinationResult Result) CommitToSmall(CoordinationState state, StoreEntries store, long version, long sum)
    {
        var hasGrown = store.Bytes > state.Store.Bytes;
        var totalBytes = store.Bytes + state.Unknown.Length + Math.Max(state.Locks.Bytes, CoordinationLimits.LockReserve);
        if (hasGrown && totalBytes > CoordinationLimits.MaxBytes)
        {
            return state.WithResult(CoordinationOutcome.Full);
        }

        var after = state with { Version = version, Store = store };
        return after.WithResult(number: sum);
    }

    private static (CoordinationState After, CoordinationResult Result) CommitToLarge(
        CoordinationState state, StoreEntries store, long version, long sum, bool sparesOwn)
    {
        if (store.Shares.SizesFor(sparesOwn).FindExcess(state.Store.Shares.SizesFor(sparesOwn)) is { } excess)
        {
            return (state, new CoordinationResult(CoordinationOutcome.Full, state.Version) { Share = excess });
        }

        var evicted = 0;
        while (store.Shares.NextToEvict(sparesOwn) is { } key)
        {
            store = store.Remove(key, version);
            evicted++;
        }

        var share = evicted == 0 ? null : new ShareResult(ShareKind.Cache, Evicted: evicted);
        var after = state with { Version = version, Store = store };
        return (after, new CoordinationResult(CoordinationOutcome.Done, version, sum) { Share = share });
    }
}
