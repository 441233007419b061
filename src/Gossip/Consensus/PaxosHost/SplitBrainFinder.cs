using Gossip.Paxos;
using Gossip.Swim;

namespace Gossip.PaxosHost;

/// <summary>Finds out from a view whether the cluster's name has two tables, or two lock stores. It works on any node, also on one without a table.</summary>
internal static class SplitBrainFinder
{
    public static TableIdTag ToMark(this HistoryId historyId) =>
        new(HistoryId.Shorten(historyId.Incarnation), HistoryId.Shorten(historyId.Parent), historyId.Ordinal);

    /// <summary>Finds a member's report of a second table, whose nodes are kept out of the view.</summary>
    public static TableConflict? FindOutside(ClusterView view) => view.Present
        .Select(static member => member.SystemMetadata.TryGet(TableConflict.MetadataKey, out byte[]? bytes)
            && TableConflict.TryRead(bytes, out var rivalry) ? rivalry : null)
        .FirstOrDefault(static rivalry => rivalry is not null);

    /// <summary>Finds members that use different registers. A node without a register of its own belongs to the highest-ranking side.</summary>
    public static TableConflict? FindInside(ClusterView view, RegisterRole role)
    {
        var groups = view.Present
            .Select(member => new PaxosPeer(member.Id, member.Endpoint, PeerPresence.Present, PeerDirectory.ReadAnnouncement(member, role.Keys.Announcement)))
            .Where(static peer => peer.Announcement is { HistoryId.IsNone: false })
            .GroupBy(static peer => peer.Announcement!.HistoryId.Incarnation)
            .Select(group => (group.First().Announcement!.HistoryId, Side: Describe([.. group]), IsOwn: group.Any(peer => peer.Id == view.Local.Id)))
            .ToList();

        // The members of a register without a majority are about to follow its successor.
        var sides = groups.FindAll(group => group.Side.HasMajority || !groups.Exists(other => other.HistoryId.Succeeds(group.HistoryId)));
        sides.Sort(static (one, other) => CompareRank(one.Side, other.Side));
        if (sides.Count <= 1)
        {
            return null;
        }

        var own = Math.Max(0, sides.FindIndex(static side => side.IsOwn));
        var strongestOther = own == 0 ? 1 : 0;
        return new TableConflict(sides[own].Side, sides[strongestOther].Side);
    }

    /// <summary>Sorts the side that should be kept first.</summary>
    private static int CompareRank(TableMembers one, TableMembers other)
    {
        if (one.Outranks(other))
        {
            return -1;
        }

        return other.Outranks(one) ? 1 : 0;
    }

    private static TableMembers Describe(List<PaxosPeer> members)
    {
        var first = members.MinBy(static peer => peer.Announcement!.Generation)!;
        var voters = members.Select(static peer => peer.Announcement!.Configuration).MaxBy(static configuration => configuration?.Epoch);
        var hasMajority = voters is not null
            && QuorumLoss.IsQuorate(voters, first.Announcement!.HistoryId, self: default, members.ToDictionary(peer => peer.Id));
        return new TableMembers(first.Address, hasMajority, members.Count, first.Announcement!.Generation, first.Announcement.HistoryId.ToMark().Table);
    }
}
