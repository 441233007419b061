using System.Collections.Immutable;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>A target without a node that has refused the message.</summary>
internal sealed class Remainder(Target all, NodeId tried) : Target
{
    internal override bool MayIncludeSender => all.MayIncludeSender;

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, ClusterView view, RecipientCache cache) =>
        all.Resolve(host, view, cache).RemoveAll(recipient => recipient.Instance.Id == tried);

    internal override IEnumerable<Recipient> Select(ClusterView view) => all.Select(view).Where(recipient => recipient.Instance.Id != tried);
}
