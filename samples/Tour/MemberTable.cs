using Gossip;
using Tour.Nodes;

namespace Tour;

/// <summary>Prints the members, as one node sees them.</summary>
internal static class MemberTable
{
    public static void Members(this Screen screen, Snapshot snapshot) => screen.Table(
        ["member", "state", "address", "identity", "generation", "tags"],
        snapshot.Peers.OrderBy(peer => peer.Name, StringComparer.Ordinal).Select(peer => new[]
        {
            peer.Name, peer.State.ToString(), peer.Address, NodeId.Parse(peer.Id).Prefix, peer.Generation.ToString("x", null), string.Join(", ", peer.Tags),
        }));
}
