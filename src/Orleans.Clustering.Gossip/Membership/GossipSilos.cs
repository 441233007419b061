using System.Collections.Immutable;
using Gossip;
using Gossip.Silos;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Maps Orleans silos to their gossip nodes and back, and looks up the tags of silos. It answers from this process's current view of the cluster,
/// without a network call. It can be injected into grains, grain services and clients. A silo is dead when Orleans has declared it so.
/// </summary>
/// <remarks>It also cordons and drains the silos that call <c>AddGossipPlacement</c>.</remarks>
public sealed class GossipSilos
{
    private readonly GossipNode _node;
    private readonly SiloAdminClient _operator;
    private volatile Index? _index;

    internal GossipSilos(GossipNode node, IServiceProvider services)
    {
        _node = node;
        _operator = new SiloAdminClient(node, services);
    }

    /// <summary>The cordoned silos. Do not change the set.</summary>
    internal HashSet<SiloAddress> Cordoned => GetIndex().Cordoned;

    /// <inheritdoc cref="Index.Suspected"/>
    internal HashSet<SiloAddress> Suspected => GetIndex().Suspected;

    /// <summary>The silos that are suspected, or that start or stop. Do not change the set.</summary>
    internal HashSet<SiloAddress> Doubtful => GetIndex().Doubtful;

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
        return Find(silo)?.Tags ?? [with(StringComparer.Ordinal)];
    }

    /// <summary>Gets the silos that have a tag, except those that are dead or have left the cluster.</summary>
    /// <param name="tag">The tag, which is case-sensitive.</param>
    /// <returns>The silos.</returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public IEnumerable<SiloAddress> WithTag(string tag) =>
        _node.Messages.HostLink.Silos.Where(member => member.HasTag(tag)).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>();

    /// <summary>Gets whether a silo is cordoned. That includes a silo that drains or is drained.</summary>
    /// <param name="silo">The silo.</param>
    /// <returns>False if the silo has no cordon, or is unknown.</returns>
    public bool IsCordoned(SiloAddress silo)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return Cordoned.Contains(silo);
    }

    /// <summary>
    /// Keeps new grains, and requests to any one silo, away from a silo, unless only cordoned silos qualify. The silo keeps its grains, and gets each message
    /// to its tags. A restart ends the cordon.
    /// </summary>
    /// <param name="silo">The silo, which can be this one.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when the other silos know the cordon. It waits 2 s for an unresponsive one.</returns>
    /// <exception cref="GossipClusteringException">
    /// The silo is unknown, does not answer, or lacks <c>AddGossipPlacement</c>. Or it is another silo, and lacks <c>AllowLeaveRequests</c>.
    /// </exception>
    public Task CordonAsync(SiloAddress silo, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return _operator.SetCordonAsync(silo, isCordoned: true, cancellationToken);
    }

    /// <summary>Lifts the cordon of a silo, and cancels its drain. Grains that have moved do not return.</summary>
    /// <param name="silo">The silo, which can be this one.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when the other silos know the change. It waits 2 s for an unresponsive one.</returns>
    /// <exception cref="GossipClusteringException">
    /// The silo is unknown, does not answer, or lacks <c>AddGossipPlacement</c>. Or it is another silo, and lacks <c>AllowLeaveRequests</c>.
    /// </exception>
    public Task UncordonAsync(SiloAddress silo, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return _operator.SetCordonAsync(silo, isCordoned: false, cancellationToken);
    }

    /// <summary>
    /// Cordons a silo, and empties it. A grain migrates if its class or <c>ShouldMigrate</c> asks for that. Any other grain is deactivated, and
    /// its next call activates it elsewhere. If the silo is draining already, this follows that drain.
    /// </summary>
    /// <param name="silo">The silo, which can be this one.</param>
    /// <param name="progress">Gets a report about five times a second, and the result.</param>
    /// <param name="cancellationToken">Ends the drain. The silo stays cordoned.</param>
    /// <returns>The number of grains that have moved, and the grains that were deactivated or stayed, with their reasons.</returns>
    /// <exception cref="GossipClusteringException">
    /// The silo is unknown, does not answer, or lacks <c>AddGossipPlacement</c>. Or it is another silo, and lacks <c>AllowLeaveRequests</c>. Or another order
    /// has cancelled the drain.
    /// </exception>
    public Task<MigrationReport> DrainAsync(SiloAddress silo, IProgress<MigrationReport>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(silo);
        return _operator.DrainAsync(silo, progress, cancellationToken);
    }

    /// <summary>
    /// Migrates all grains of the cluster whose silo lacks their tag, which <see cref="RequireTagAttribute"/> or <see cref="RequireTagFromAttribute{TRule}"/>
    /// names. Call it after you have moved a tag to other silos. Grains that cannot migrate are deactivated, as in a drain.
    /// </summary>
    /// <param name="cancellationToken">Ends the migration.</param>
    /// <returns>The number of grains that have moved, and the grains that were deactivated or stayed, with their reasons.</returns>
    /// <exception cref="GossipClusteringException">A silo does not answer, or lacks <c>AddGossipPlacement</c>. The other silos have finished.</exception>
    public Task<MigrationReport> MigrateMisplacedGrainsAsync(CancellationToken cancellationToken = default) =>
        _operator.MigrateMisplacedAsync(cancellationToken);

    private global::Gossip.ClusterMember? Find(SiloAddress silo) => GetIndex().Members.GetValueOrDefault(silo);

    private Index GetIndex()
    {
        var silos = _node.Messages.HostLink.Silos;
        var index = _index;
        if (index?.Silos != silos)
        {
            index = new Index(silos);
            _index = index;
        }

        return index;
    }

    /// <summary>
    /// The members, indexed by silo address. The index is built once per view, because views rarely change, whereas every grain placement looks up
    /// every silo.
    /// </summary>
    private sealed class Index(IReadOnlyList<global::Gossip.ClusterMember> silos)
    {
        public IReadOnlyList<global::Gossip.ClusterMember> Silos { get; } = silos;

        public HashSet<SiloAddress> Cordoned { get; } = [.. silos.Where(SiloMetadata.IsCordoned).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>()];

        /// <summary>
        /// The silos that gossip suspects or calls dead, if the others are a majority. Otherwise this silo may be the one that is cut off, and must not gather
        /// all new grains. Do not change the set.
        /// </summary>
        public HashSet<SiloAddress> Suspected => field ??= FindSuspected();

        public HashSet<SiloAddress> Doubtful => field ??=
            [.. Members.Where(static silo => silo.Value.State != MemberState.Alive || SiloMetadata.IsPaused(silo.Value)).Select(static silo => silo.Key)];

        public Dictionary<SiloAddress, global::Gossip.ClusterMember> Members { get; } = silos
            .Select(static member => (Silo: SiloAddressMetadata.SiloOf(member), Member: member))
            .Where(static item => item.Silo is not null)
            .GroupBy(static item => item.Silo!)
            .ToDictionary(static silo => silo.Key, static silo => silo.First().Member);

        private HashSet<SiloAddress> FindSuspected()
        {
            HashSet<SiloAddress> suspected = [.. Members.Where(static silo => silo.Value.IsSuspected).Select(static silo => silo.Key)];
            return 2 * suspected.Count < Members.Count ? suspected : [];
        }
    }
}
