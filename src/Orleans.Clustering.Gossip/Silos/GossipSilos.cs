using System.Collections.Immutable;
using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Maps Orleans silos to their gossip nodes and back, and looks up the tags of silos. It answers from this process's current view of the cluster,
/// without a network call. It can be injected into grains, grain services and clients. A silo is dead when Orleans has declared it so.
/// </summary>
public sealed class GossipSilos
{
    private readonly GossipNode _node;
    private volatile Index? _index;

    internal GossipSilos(GossipNode node) => _node = node;

    /// <summary>
    /// Gets the gossip node of a silo, for example to pass to <see cref="Target.Node"/>. A restarted silo has a new <see cref="SiloAddress"/>, so its
    /// old address does not find the node.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <returns>The node, or null if the silo is unknown, dead or has left the cluster.</returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public NodeInstance? NodeOf(SiloAddress silo)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return Find(silo)?.Instance;
    }

    /// <summary>Gets the silo of a node.</summary>
    /// <param name="node">The node.</param>
    /// <returns>The silo, or null when the node is unknown or has no silo.</returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public SiloAddress? SiloOf(NodeId node) => _node.View.Find(node) is { } member ? SiloAddressMetadata.SiloOf(member) : null;

    /// <summary>Gets the tags of a silo.</summary>
    /// <param name="silo">The silo.</param>
    /// <returns>The tags, or an empty set if the silo is unknown, dead or has left the cluster.</returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public ImmutableSortedSet<string> TagsOf(SiloAddress silo)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return Find(silo)?.Tags ?? [];
    }

    /// <summary>Gets the silos that have a tag, except those that are dead or have left the cluster.</summary>
    /// <param name="tag">The tag, which is case-sensitive.</param>
    /// <returns>The silos.</returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public IEnumerable<SiloAddress> WithTag(string tag) =>
        _node.Messages.HostLink.Silos.Where(member => member.HasTag(tag)).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>();

    private global::Gossip.ClusterMember? Find(SiloAddress silo)
    {
        var (silos, index) = (_node.Messages.HostLink.Silos, _index);
        if (index?.Silos != silos)
        {
            _index = index = new Index(silos);
        }

        return index.Members.GetValueOrDefault(silo);
    }

    /// <summary>
    /// The members, indexed by silo address. The index is built once per view, because views rarely change, whereas every grain placement looks up
    /// every silo.
    /// </summary>
    private sealed class Index(IReadOnlyList<global::Gossip.ClusterMember> silos)
    {
        public IReadOnlyList<global::Gossip.ClusterMember> Silos { get; } = silos;

        public Dictionary<SiloAddress, global::Gossip.ClusterMember> Members { get; } = silos
            .Select(static member => (Silo: SiloAddressMetadata.SiloOf(member), Member: member))
            .Where(static item => item.Silo is not null)
            .GroupBy(static item => item.Silo!)
            .ToDictionary(static silo => silo.Key, static silo => silo.First().Member);
    }
}
