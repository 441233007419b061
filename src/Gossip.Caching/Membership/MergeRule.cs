namespace Gossip.Caching;

/// <summary>What a member does about a peer's table that differs from its own.</summary>
internal enum MergeDecision
{
    /// <summary>It keeps its table.</summary>
    Stay,

    /// <summary>It takes the peer's table, which is a later table of its own cache and still lists it.</summary>
    CatchUp,

    /// <summary>It drops its entries, because the cache has gone on without it.</summary>
    Expelled,

    /// <summary>Its whole cache dissolves, and <see cref="SplitMerger"/> carries the writes into the peer's cache.</summary>
    Yield,
}

/// <summary>What <see cref="MergeRule"/> needs to know of the member that decides. The values are those of <see cref="CacheMembership"/>.</summary>
internal readonly record struct LocalCache(PartitionTable Table, CacheMember Own, long Weight, bool HasLease, int OutageHeartbeats)
{
    public bool IsCutOff => OutageHeartbeats >= CacheTiming.SilentHeartbeats;
}

/// <summary>Decides what happens when a member meets another table: a later table of its own cache, or that of another cache.</summary>
internal static class MergeRule
{
    /// <summary>Orders caches that meet. The higher one stays. A cache without writes ranks lowest, because it has nothing to lose.</summary>
    public static (bool HasWrites, int Members, long Weight, ulong OldestMember) Rank(PartitionTable table, long weight) =>
        (weight > 0, table.Members.Length, weight, table.Members[0].Id);

    public static MergeDecision Evaluate(LocalCache ours, PartitionTable theirs, CachePeer peer, TimeSpan now)
    {
        var isPeerServing = peer.Status.HasLease && now - peer.Status.Echo < CacheTiming.Lease;
        var isAtLeastAsNew = theirs.Origin == ours.Table.Origin && theirs.Number >= ours.Table.Number;
        if (isAtLeastAsNew)
        {
            var isListed = theirs.Has(ours.Own.Id);
            if (isListed && theirs.Number > ours.Table.Number)
            {
                // A node that knows no machines drops the non-voters from a table. There are none while it is a member.
                return peer.Status.Machine != 0 || ours.Table.HasNode(peer.Node) || peer.IsMember ? MergeDecision.CatchUp : MergeDecision.Stay;
            }

            var isRemovedByOwnCache = !isListed && ours.Table.HasNode(peer.Node);
            var isLeftBehind = isPeerServing && ours.IsCutOff;
            if (isRemovedByOwnCache || isLeftBehind)
            {
                return MergeDecision.Expelled;
            }
        }

        return isPeerServing && LeadsOtherCache(ours.Table, theirs, peer) ? EvaluateOtherCache(ours, theirs, peer) : MergeDecision.Stay;
    }

    /// <summary>Whether the peer is the oldest member of a cache that shares no member with ours.</summary>
    private static bool LeadsOtherCache(PartitionTable ours, PartitionTable theirs, CachePeer peer) =>
        theirs.Members[0].Id == peer.Status.MemberId && !theirs.Members.Any(member => ours.Has(member.Id));

    /// <summary>Of two serving caches, only the oldest members compare ranks. Weights only grow, so a stale status cannot make both yield.</summary>
    private static MergeDecision EvaluateOtherCache(LocalCache ours, PartitionTable theirs, CachePeer peer)
    {
        var mayDecide = ours.HasLease ? ours.Table.Members[0] == ours.Own : ours.IsCutOff;
        var isOutranked = Rank(theirs, peer.Status.Weight).CompareTo(Rank(ours.Table, ours.Weight)) > 0;
        if (!mayDecide || !isOutranked)
        {
            return MergeDecision.Stay;
        }

        return ours.HasLease ? MergeDecision.Yield : MergeDecision.Expelled;
    }
}
