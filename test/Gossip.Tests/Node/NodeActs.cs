using Gossip.Tests.Transport;

namespace Gossip.Tests.Node;

/// <summary>What tests ask of a running node, and wait for.</summary>
internal static class NodeActs
{
    public static string Address(this GossipNode node) => LocalCluster.Address(node);

    /// <summary>Waits until a member has answered a new probe. Its state alone proves little, because these nodes tolerate a long silence.</summary>
    public static Task ProbesAsync(this GossipNode node, GossipNode other)
    {
        var (probes, sent) = (node.Runtime.Probes, node.Runtime.Probes.Sent);
        return Awaiting.UntilAsync(() => probes.Sent > sent + 1 && probes.Probed == other.Id && probes.RoundTrip is not null);
    }

    public static Task SeesAsync(this GossipNode node, NodeId id, MemberState state) =>
        Awaiting.UntilAsync(() => node.View.Find(id)?.State == state);
}
