using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>A target without a node that has refused the message.</summary>
internal sealed class RemainingTarget(Target all, NodeId tried) : Target
{
    internal override bool MayIncludeSender => all.MayIncludeSender;

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) =>
        all.Resolve(host, routing, cache).RemoveAll(recipient => recipient.Instance.Id == tried);

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => all.Select(routing).Where(recipient => recipient.Instance.Id != tried);
}
