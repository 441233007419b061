using System.Buffers.Binary;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Decides which voters the platform's list shows to be lost. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A node with <c>SeedsListAllNodes</c> and no data directory marks its replica id. Only such a voter may be given up, that is, count as lost because the
/// platform no longer lists it. With the mark in the id, even a node that has never met a voter can tell.
/// </remarks>
internal static class UnlistedVoters
{
    /// <summary>The first 48 bits of a marked identity. The rest is random.</summary>
    private const ulong Prefix = 0x6C69_7374_6564_0000;
    private const ulong RandomBits = 0xFFFF;

    public static Guid Mark(Guid replicaId)
    {
        var bytes = replicaId.ToByteArray(bigEndian: true);
        BinaryPrimitives.WriteUInt64BigEndian(bytes, Prefix | (BinaryPrimitives.ReadUInt64BigEndian(bytes) & RandomBits));
        return new Guid(bytes, bigEndian: true);
    }

    public static bool MayBeGivenUp(AcceptorId voter) => Mark(voter.ReplicaId) == voter.ReplicaId;

    /// <summary>Whether a voter is lost: it does not vote, and the list has long had no address at which it could run unnoticed.</summary>
    public static bool IsLost(AcceptorId voter, NodeList list, PaxosContext context)
    {
        if (list.StableFor < NodeList.LossTime || voter == context.Setup.Acceptor)
        {
            return false;
        }

        var isOutOfService = context.Peers.GetValueOrDefault(voter.Node) switch
        {
            { IsPresent: true, Announcement: { } announcement } peer =>
                announcement.ReplicaId != voter.ReplicaId || (announcement.HasFailed && !IsListed(peer, list)),
            { IsPresent: true } => false, // still opening its storage
            _ => true,
        };
        return isOutOfService && MayBeGivenUp(voter) && FindSilent(list, context) is null;
    }

    public static bool IsListed(PaxosPeer peer, NodeList list) => list.Nodes.Any(node => node.SharesAddressWith(peer.Address));

    /// <summary>Names the listed addresses at which a node may run although no member is present there, or returns null.</summary>
    public static string? FindSilent(NodeList list, PaxosContext context)
    {
        var silent = list.Nodes.Where(node => !HasMember(node) && !IsVacant(node, list, context)).Select(Describe).ToList();
        return silent.Count == 0 ? null : string.Join(", ", silent.Order(StringComparer.Ordinal));

        bool HasMember(NodeEndpoint node) =>
            node.SharesAddressWith(context.Setup.Address) || context.Peers.Values.Any(peer => peer.IsPresent && node.SharesAddressWith(peer.Address));

        string Describe(NodeEndpoint node) => context.Peers.Values.FirstOrDefault(peer => node.SharesAddressWith(peer.Address))?.ToString() ?? $"{node}";
    }

    /// <summary>
    /// Whether an address that refuses connections can be ignored. A firewall can refuse them too, so this never applies to an address that may be a
    /// voter's, or to nodes with data directories.
    /// </summary>
    private static bool IsVacant(NodeEndpoint node, NodeList list, PaxosContext context)
    {
        var voters = context.Configuration?.Acceptors ?? [];
        return list.Vacant.Contains(node) && !context.Setup.IsDurable && !voters.Any(voter => MayRunAt(voter, node, context));
    }

    private static bool MayRunAt(AcceptorId voter, NodeEndpoint address, PaxosContext context)
    {
        if (voter.Node == context.Setup.Self.Id)
        {
            return false;
        }

        var peer = context.Peers.GetValueOrDefault(voter.Node);
        return peer is null || (peer.Presence != PeerPresence.Left && address.SharesAddressWith(peer.Address));
    }
}
