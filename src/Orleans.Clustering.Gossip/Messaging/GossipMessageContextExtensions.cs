using Gossip;
using Orleans.Clustering.Gossip;

namespace Orleans.Runtime;

/// <summary>What a handler on a silo or an Orleans client knows about a message.</summary>
public static class GossipMessageContextExtensions
{
    /// <summary>Gets the silo that sent a message.</summary>
    /// <param name="context">The context that the handler received.</param>
    /// <returns>The silo. Null if the sender is a client or a node without a silo, or if this node's view of the cluster does not have it.</returns>
    public static SiloAddress? GetSenderSilo(this MessageContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.HostData is GossipNode node && node.View.Find(context.Sender.Id) is { } sender && sender.Instance == context.Sender
            ? SiloAddressMetadata.SiloOf(sender)
            : null;
    }
}
