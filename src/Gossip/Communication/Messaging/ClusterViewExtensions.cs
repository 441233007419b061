using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

internal static class ClusterViewExtensions
{
    /// <summary>
    /// Gets the routing snapshot for a type of message. The application's messages follow Orleans' membership. Those of libraries, such as the cache, follow
    /// gossip, which detects a failure sooner.
    /// </summary>
    public static RoutingSnapshot RoutingFor(this SiloDirectory silos, int type) =>
        MessageTypeNumber.IsApplication(type) || type == MessageTypeNumber.Publication ? silos.Routing : silos.ByGossip;

    /// <summary>Whether this generation of a node has left, died or been replaced. False for a client, because clients never appear in the view.</summary>
    public static bool IsGone(this ClusterView view, NodeInstance node) => view.Find(node.Id) is { } member && (!member.IsPresent || member.Instance != node);

    /// <summary>Whether a node is neither a member nor a connected client.</summary>
    public static bool IsUnknown(this ClusterView view, NodeInstance node, IClientLinks clients) => view.Find(node.Id) is null && clients.Find(node.Id) != node;
}
