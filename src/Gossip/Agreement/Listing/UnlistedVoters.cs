using System.Buffers.Binary;
using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>Decides which voters the platform's list shows to be lost. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A store in memory, on a node that obeys the list, has a mark in its identity. Every list of voters thus says which of them may be given up, also to a
/// node that has never met them.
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

    /// <summary>Whether a voter is lost: it is silent or barred, and no address of a list that has stayed the same can be its own.</summary>
    public static bool IsLost(AcceptorId voter, NodeList list, AgreementContext context) =>
        list.StableFor >= NodeList.LossTime && voter != context.Setup.Acceptor
        && context.Peers.GetValueOrDefault(voter.Node) switch
        {
            { IsPresent: true, Notice: { } notice } peer => notice.ReplicaId != voter.ReplicaId || (notice.HasFailed && !IsListed(peer, list)),
            var peer => peer?.IsPresent != true,
        }
        && MayBeGivenUp(voter) && FindSilent(list, context) is null;

    public static bool IsListed(AgreementPeer peer, NodeList list) => list.Nodes.Any(node => node.SharesAddressWith(peer.Address));

    /// <summary>Names the listed addresses at which a node may run although no member is present there, or returns null.</summary>
    public static string? FindSilent(NodeList list, AgreementContext context)
    {
        var silent = list.Nodes.Where(node => !node.SharesAddressWith(context.Setup.Address) && !IsVacant(node, list, context)
            && !context.Peers.Values.Any(peer => peer.IsPresent && node.SharesAddressWith(peer.Address))).Select(Describe).ToList();
        return silent.Count == 0 ? null : string.Join(", ", silent.Order(StringComparer.Ordinal));

        string Describe(NodeEndpoint node) => context.Peers.Values.FirstOrDefault(peer => node.SharesAddressWith(peer.Address))?.ToString() ?? $"{node}";
    }

    /// <summary>A refusal proves no loss. So it does not count where a voter may be, or a data directory.</summary>
    private static bool IsVacant(NodeEndpoint node, NodeList list, AgreementContext context) => list.Vacant.Contains(node) && !context.Setup.IsDurable
        && (context.Configuration?.Acceptors ?? []).All(voter => voter.Node == context.Setup.Self.Id
            || (context.Peers.TryGetValue(voter.Node, out var peer) && (peer.Presence == PeerPresence.Left || !node.SharesAddressWith(peer.Address))));
}
