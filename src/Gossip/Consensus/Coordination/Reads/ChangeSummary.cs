using System.Collections.Immutable;
using System.Text;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Says what may have changed after a version, without any values. A node learns from it which of its watches must read.</summary>
/// <param name="Keys">Covers each key that has changed.</param>
/// <param name="Locks">The locks whose holders have changed.</param>
/// <param name="AreLocksKnown">If false, the holders of any lock may have changed.</param>
[WireMessage]
internal sealed partial record ChangeSummary(
    [Field(1)] ImmutableArray<KeySpan> Keys, [Field(2)] ImmutableArray<WatchedName> Locks, [Field(3)] bool AreLocksKnown)
{
    /// <summary>Returns null if the changes of the store are not known, or the names exceed a page.</summary>
    public static ChangeSummary? Of(CoordinationState state, long after)
    {
        if (state.Store.Log.KeysSince(after) is not { } changedKeys)
        {
            return null;
        }

        var changedLocks = state.Locks.Changed.Since(after);
        ImmutableArray<KeySpan> keys = [.. changedKeys.Distinct()];
        ImmutableArray<WatchedName> locks = [.. changedLocks?.Select(static name => new WatchedName(name, IsLock: true)) ?? []];
        var bytes = keys.Sum(static span => SizeOf(span.First) + SizeOf(span.Last)) + locks.Sum(static name => SizeOf(name.Name));
        return bytes > StoreQuery.PageBytes ? null : new ChangeSummary(keys, locks, AreLocksKnown: changedLocks is not null);
    }

    private static int SizeOf(string name) => Encoding.UTF8.GetByteCount(name);
}

/// <summary>The keys from <paramref name="First"/> to <paramref name="Last"/>, in ordinal order. For a single key, <paramref name="Last"/> is empty.</summary>
[WireMessage]
internal readonly partial record struct KeySpan(
    [Field(1, MaxBytes = CoordinationLimits.MaxNameBytes)] string First, [Field(2, MaxBytes = CoordinationLimits.MaxNameBytes)] string Last = "");
