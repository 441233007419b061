namespace Gossip.Engine;

/// <content>
/// The methods that apply received deltas to a replica. A replica is this node's copy of the facts (tags and metadata) of another node, the owner. The
/// remarks in FactSet.cs explain stamps, tombstones, the floor and snapshots.
/// </content>
internal sealed partial class FactSet
{
    /// <summary>The number of facts up to which comparing all pairs is faster than a dictionary.</summary>
    private const int MaxFactsForLinearScan = 16;

    /// <summary>Replica: whether a delta's header alone shows that the delta contains nothing new.</summary>
    public bool IsKnown(scoped in FactsDelta delta) => delta.Upto <= Version && delta.Floor <= Math.Max(Version, Floor);

    /// <summary>
    /// Replica: applies a delta. Any node may have written the delta, but it must be for the same generation of the owner as this replica. Deltas may be lost,
    /// repeated and reordered.
    /// </summary>
    public FactsOutcome Apply(scoped in FactsDelta delta, FactPool? pool = null)
    {
        var known = Math.Max(Version, Floor);
        if (IsKnown(delta))
        {
            RaiseFloor(delta.Floor);
            return FactsOutcome.Ignored;
        }

        if (!limits.AllowsDelta(delta))
        {
            return FactsOutcome.Refused;
        }

        // While a snapshot is arriving in parts, only a delta with exactly the same floor can continue it. A delta with a lower floor may contain facts
        // that have since been deleted. A delta with a higher floor omits deletions that the earlier parts do not reflect.
        var restarts = delta.After == 0 && delta.Floor > known;
        var continues = delta.After <= Version && (Version >= Floor ? delta.Floor <= Version : delta.Floor == Floor);
        if (!restarts && !continues)
        {
            // There is a gap before this delta. Merge its facts, but keep the position. Skip facts below the floor: they may have been deleted, and only a
            // delta that closes the gap can show that.
            return delta.Count == 0 || Merge(delta.ToFacts(pool), Math.Max(_highestVersion, Floor), Unconfirmed.None, Position)
                ? FactsOutcome.Gap
                : FactsOutcome.Refused;
        }

        // Only a snapshot removes the facts that it omits. If any other delta omits a fact, a newer fact for that key is still to come. Removing the old
        // fact early would make the key vanish for a moment.
        var unconfirmed = restarts || Version < Floor ? new Unconfirmed(restarts ? 0 : Version, delta.Upto) : Unconfirmed.None;
        var position = new FactsPosition(delta.Upto, Math.Max(Floor, delta.Floor));
        return Merge(delta.ToFacts(pool), _highestVersion, unconfirmed, position) ? FactsOutcome.Applied : FactsOutcome.Refused;
    }

    private bool Merge(Fact[] update, ulong staleUpTo, Unconfirmed unconfirmed, FactsPosition position)
    {
        if (CanStoreWithoutMerge(update, staleUpTo, Math.Min(position.Floor, position.Version)))
        {
            if (!limits.AllowsReplica(update.Length, SizeOf(update)))
            {
                return false;
            }

            Commit(update, position.Version, position.Floor);
            return true;
        }

        var newest = _facts.ToDictionary(fact => (fact.Kind, fact.Key));
        foreach (var fact in update)
        {
            var stamp = newest.TryGetValue((fact.Kind, fact.Key), out var other) ? other.Stamp : 0;
            var confirms = fact.Stamp == stamp;
            if (confirms || (fact.Stamp > staleUpTo && fact.Stamp > stamp))
            {
                newest[(fact.Kind, fact.Key)] = fact;
            }
        }

        // Facts that the snapshot did not confirm are outdated. They are dropped after the merge, not before it, so that the merge cannot replace them with
        // even older facts.
        foreach (var fact in _facts)
        {
            if (unconfirmed.Contains(fact.Stamp) && newest[(fact.Kind, fact.Key)] == fact)
            {
                newest.Remove((fact.Kind, fact.Key));
            }
        }

        // Keep the tombstones above the version, even those below the floor. Without them, an older fact that arrives late could bring a deleted key back.
        var collectedUpTo = Math.Min(position.Floor, position.Version);
        Fact[] merged = [.. newest.Values.Where(fact => !fact.IsTombstone || fact.Stamp > collectedUpTo).OrderBy(fact => fact.Stamp)];
        if (!limits.AllowsReplica(merged.Length, SizeOf(merged)))
        {
            return false;
        }

        Commit(merged, position.Version, position.Floor);
        return true;
    }

    /// <summary>
    /// Whether the update can be stored as it is, without a merge. The set must be empty, and the update must have only a few facts, all new and with distinct
    /// keys. This is typical for a newly discovered member, and is the most frequent case in a large cluster.
    /// </summary>
    private bool CanStoreWithoutMerge(Fact[] update, ulong staleUpTo, ulong collectedUpTo)
    {
        if (_facts.Length > 0 || update.Length > MaxFactsForLinearScan)
        {
            return false;
        }

        for (var i = 0; i < update.Length; i++)
        {
            if (update[i].Stamp <= staleUpTo || (update[i].IsTombstone && update[i].Stamp <= collectedUpTo))
            {
                return false;
            }

            for (var j = 0; j < i; j++)
            {
                if (update[j].HasKey(update[i].Kind, update[i].Key))
                {
                    return false;
                }
            }
        }

        return true;
    }

    // The range of stamps whose facts are dropped unless the snapshot contains them.
    private readonly record struct Unconfirmed(ulong After, ulong Upto)
    {
        public static Unconfirmed None => default;

        public bool Contains(ulong stamp) => stamp > After && stamp <= Upto;
    }
}
