using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Discovery;

/// <summary>Looks up seeds that list all nodes. Unlike a join, this cannot use an earlier answer, or a part of one.</summary>
internal sealed class CompleteSeedLookup(IReadOnlyList<string> configured, SeedSources sources, SeedResolver resolver)
{
    /// <summary>Gets the addresses in the family of this node's own, because a name can have both an IPv4 and an IPv6 address for each node.</summary>
    /// <exception cref="LookupException">The list is not whole.</exception>
    public async Task<ImmutableHashSet<NodeEndpoint>> LookUpAsync(NodeEndpoint self, CancellationToken cancellationToken)
    {
        ImmutableHashSet<NodeEndpoint> nodes = [];
        foreach (var seed in configured.Union(await sources.QueryAsync(mustBeWhole: true, cancellationToken).ConfigureAwait(false), StringComparer.Ordinal))
        {
            try
            {
                var usable = await resolver.ResolveWholeAsync(GossipAddress.Parse(seed), IsOfOwnFamily, cancellationToken).ConfigureAwait(false);
                if (usable.Count == 0)
                {
                    throw new LookupException($"'{seed}' has no address of the same IP version as this node");
                }

                nodes = nodes.Union(usable);
            }
            catch (SeedUnresolvableException e)
            {
                var cause = e.InnerException?.Message.TrimEnd('.') ?? "no address of this node's IP version";
                throw new LookupException($"'{seed}' does not resolve ({cause}). {KubernetesHints.Service}", e);
            }
        }

        return nodes;

        bool IsOfOwnFamily(NodeEndpoint node) => !node.HasSocket || node.IsIpv4 == self.IsIpv4;
    }
}
