namespace Gossip.Caching;

/// <summary>Decides which table a node uses while it is no member, and when it bootstraps a new cache.</summary>
internal static class TableDiscovery
{
    /// <summary>Finds the latest table of the cache that would survive a merge. Returns null if no member of any cache is reachable.</summary>
    /// <param name="peers">The other nodes.</param>
    /// <param name="current">This node's table, which may be later than those in the peers' statuses.</param>
    /// <param name="yieldedBy">The oldest member of a cache that has yielded. Its tables are ignored.</param>
    public static PartitionTable? FindLatest(PeerSet peers, PartitionTable? current, ulong yieldedBy)
    {
        var members = peers.All.Where(peer => peer.IsReachable && peer.IsMember && !peer.Table!.Has(yieldedBy));
        var best = members.MaxBy(static peer => (peer.Status.HasLease, MergeRule.Rank(peer.Table!, peer.Status.Weight)));
        if (best is null)
        {
            return null;
        }

        var tables = members.Select(static peer => peer.Table!).Prepend(current ?? best.Table!);
        return tables.Where(table => table.Has(best.Status.MemberId)).MaxBy(static table => table.Number);
    }

    /// <summary>Whether to stop waiting for a table of which no member is reachable.</summary>
    public static bool ShouldForget(PeerSet peers, PartitionTable table, int outageHeartbeats) =>
        !peers.ForbidsNewCache && (outageHeartbeats == CacheTiming.GiveUpHeartbeats || table.Members.All(member => IsGone(peers, member)));

    /// <summary>Whether this node creates the first table. Of the nodes that search at the same time, that with the lowest id does.</summary>
    public static bool MayBootstrap(PeerSet peers, ulong ownId, int outageHeartbeats)
    {
        var awaitsAnnouncements = !peers.IsAlone && outageHeartbeats < CacheTiming.GraceHeartbeats;
        return !awaitsAnnouncements && !peers.ForbidsNewCache && peers.All.All(peer => AllowsBootstrap(peer, ownId, outageHeartbeats));
    }

    private static bool IsGone(PeerSet peers, CacheMember member)
    {
        if (member.Node == peers.Self)
        {
            return true; // an earlier id of this node
        }

        var peer = peers.GetOrAdd(member.Node);
        return peer.HasEnded || IsSearching(peer);
    }

    private static bool AllowsBootstrap(CachePeer peer, ulong ownId, int outageHeartbeats)
    {
        if (peer.IsReachable)
        {
            return IsSearching(peer) && peer.Status.MemberId > ownId;
        }

        // A silent node that gossip still lists may have a cache.
        return outageHeartbeats == CacheTiming.GiveUpHeartbeats || !peer.IsPresent;
    }

    private static bool IsSearching(CachePeer peer) => peer.IsReachable && peer.Status.TableId == 0;
}
