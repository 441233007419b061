using Gossip;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The options of a silo or client in the gossip cluster: those of any node (see <see cref="GossipOptions"/>), and a few for Orleans. The name and
/// service of the cluster come from <see cref="ClusterOptions.ClusterId"/> and <see cref="ClusterOptions.ServiceId"/>. Do not set
/// <see cref="GossipOptions.ClusterName"/> and <see cref="GossipOptions.ServiceId"/>.
/// </summary>
/// <remarks>
/// Options are read from three sources, and later ones override earlier ones: the section <c>Gossip</c> of the configuration with the host's code for
/// <see cref="GossipOptions"/>, the section <c>Orleans:Clustering</c> if it selects this provider, and the code that configures the silo or client.
/// </remarks>
public sealed class GossipClusteringOptions : GossipOptions
{
    internal const int DefaultInitializationSeconds = 60;
    internal const int DefaultReportSeconds = 5;

    /// <summary>Creates options with a table, which every silo needs.</summary>
    public GossipClusteringOptions() => Table = new TableOptions();

    /// <summary>
    /// The longest time that a silo's start waits for the cluster's table. Then it fails with an error that names the cause. More than zero, and less
    /// than the 5 minutes that Orleans gives a silo to join. Default: 60 s.
    /// </summary>
    public TimeSpan InitializationTimeout { get; set; } = TimeSpan.FromSeconds(DefaultInitializationSeconds);

    /// <summary>
    /// Whether the node also reports silos that do not answer, although they may just be paused or cut off. Otherwise, Orleans' own probes decide about
    /// them. A silo whose process has ended is always reported, once two silos (in a cluster of two, the other one) have found that its ports refuse
    /// connections. Default: false.
    /// </summary>
    public bool ReportDeaths { get; set; }

    /// <summary>
    /// The time that <see cref="ReportDeaths"/> gives a silent silo to come back, because a garbage collection or the migration of its virtual machine may
    /// have paused it. Zero reports every death at once. At most an hour. Default: 5 s.
    /// </summary>
    public TimeSpan ReportDeathsAfter { get; set; } = TimeSpan.FromSeconds(DefaultReportSeconds);

    /// <summary>
    /// The time after which a silo ends its process when it reaches no majority of the table's voters, or null to keep its grains running. Other silos may
    /// otherwise declare it dead and activate its grains a second time. The silo must end before they can do so, so its start fails if this time is too long.
    /// With Orleans' default probes, the limit is 3 s. Default: null.
    /// </summary>
    public TimeSpan? StopWithoutMajorityAfter { get; set; }

    /// <summary>
    /// Whether the start of a client fails when no host name of a seed can be resolved. The gateway list provider makes this check, not the node, because a
    /// node can start only once, and Orleans retries the start of a client.
    /// </summary>
    internal bool ClientSeedsMustResolve { get; set; }
}
