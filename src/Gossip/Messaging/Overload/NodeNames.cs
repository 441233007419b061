using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Names nodes in errors.</summary>
internal static class NodeNames
{
    /// <summary>A silo gets its address too, because Orleans' log knows it by that.</summary>
    public static string Describe(this INodeContext host, NodeInstance node) =>
        host.Silos.View.Find(node.Id) is { } member && SiloRules.AddressOf(member) is { } address
            ? $"silo {UntrustedText.Clean(address)} (node {node})"
            : $"node {node}";
}
