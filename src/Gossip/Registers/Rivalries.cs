using System.Buffers.Binary;
using Gossip.Agreement;
using Gossip.Engine;

namespace Gossip.Registers;

/// <summary>Finds out from a view whether the cluster's name has two tables, or two lock stores. It works on any node, also on one without a table.</summary>
internal static class Rivalries
{
    public static TableMark ToMark(this HistoryId historyId) => new(Shorten(historyId.Incarnation), Shorten(historyId.Parent), historyId.Ordinal);

    /// <summary>Finds a member that has met another table's nodes, and keeps them out of the view.</summary>
    public static TableRivalry? FindOutside(ClusterView view) => view.Present
        .Select(static member => member.SystemMetadata.TryGet(TableRivalry.MetadataKey, out byte[]? bytes)
            && TableRivalry.TryRead(bytes, out var rivalry) ? rivalry : null)
        .FirstOrDefault(static rivalry => rivalry is not null);

    /// <summary>Finds members that use different registers. A node without a register of its own counts to the side that stays.</summary>
    public static TableRivalry? FindInside(ClusterView view, RegisterRole role)
    {
        var groups = view.Present
            .Select(member => new AgreementPeer(member.Id, member.Endpoint, PeerPresence.Present, PeerDirectory.ReadNotice(member, role.Facts.Notice)))
            .Where(static peer => peer.Notice is { HistoryId.IsNone: false })
            .GroupBy(static peer => peer.Notice!.HistoryId.Incarnation)
            .Select(group => (group.First().Notice!.HistoryId, Side: Describe([.. group]), IsOwn: group.Any(peer => peer.Id == view.Local.Id)))
            .ToList();

        // The members of a register without a majority are about to follow its successor.
        var sides = groups.FindAll(group => group.Side.HasMajority || !groups.Exists(other => other.HistoryId.Succeeds(group.HistoryId)));
        sides.Sort(static (one, other) => one.Side.Outranks(other.Side) ? -1 : other.Side.Outranks(one.Side) ? 1 : 0);
        var own = Math.Max(0, sides.FindIndex(static side => side.IsOwn));
        return sides.Count > 1 ? new TableRivalry(sides[own].Side, sides[own == 0 ? 1 : 0].Side) : null;
    }

    private static TableSide Describe(List<AgreementPeer> members)
    {
        var first = members.MinBy(static peer => peer.Notice!.Generation)!;
        var voters = members.Select(static peer => peer.Notice!.Configuration).MaxBy(static configuration => configuration?.Epoch);
        var hasMajority = voters is not null && QuorumLoss.IsQuorate(voters, first.Notice!.HistoryId, self: default, members.ToDictionary(peer => peer.Id));
        return new TableSide(first.Address, hasMajority, members.Count, first.Notice!.Generation, first.Notice.HistoryId.ToMark().Table);
    }

    private static ulong Shorten(Guid id) => BinaryPrimitives.ReadUInt64BigEndian(id.ToByteArray(bigEndian: true));
}
