using Gossip;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The options of an Orleans silo or client in a gossip cluster: all of <see cref="GossipOptions"/>, plus a few that are specific to Orleans. Do not
/// set <see cref="GossipOptions.ClusterName"/> or <see cref="GossipOptions.ServiceId"/>. They are taken from Orleans'
/// <see cref="ClusterOptions.ClusterId"/> and <see cref="ClusterOptions.ServiceId"/>.
/// </summary>
/// <remarks>
/// Options are read from three sources, and later ones override earlier ones. First come the configuration section <c>Gossip</c> and any code that
/// configures <see cref="GossipOptions"/> on the host. Next is the section <c>Orleans:Clustering</c>, unless it selects another provider. Last is
/// the code that configures the silo or client.
/// </remarks>
public sealed class GossipClusteringOptions : GossipOptions
{
    internal const int DefaultInitializationSeconds = 180;
    internal const int DefaultReportSeconds = 6;

    /// <summary>
    /// Creates options with <see cref="GossipOptions.Table"/> already set, because every silo needs the table. It also sets
    /// <see cref="GossipOptions.AllowClusterRename"/>, because Orleans' data belongs to the service and not to the cluster.
    /// </summary>
    public GossipClusteringOptions() => (Table, AllowClusterRename) = (new TableOptions(), true);

    /// <summary>
    /// How long a starting silo waits for the membership table before it fails with an error that names the cause. Must be greater than zero and less
    /// than the 5 minutes that Orleans gives a silo to join by default. Default: 3 minutes, which outlasts the wait for a successor table.
    /// </summary>
    public TimeSpan InitializationTimeout { get; set; } = TimeSpan.FromSeconds(DefaultInitializationSeconds);

    /// <summary>
    /// Whether silos that gossip has declared dead are reported to Orleans, although they may only be paused or cut off. If false, Orleans' own probes have to
    /// detect them, which takes a minute or more. A silo with a debugger attached neither reports nor is reported. Regardless of all this, a silo whose process
    /// has ended is reported once two silos have found that its ports refuse connections. In a cluster of two, the survivor is enough. Default: true.
    /// </summary>
    /// <remarks>
    /// The default is false with <see cref="GossipOptions.WebOnly"/> or a <see cref="GossipOptions.Dialer"/>, because a busy thread pool silences such links.
    /// It is also false if <see cref="StopWithoutMajorityAfter"/> is too long to end a silo within <see cref="ReportDeathsAfter"/>.
    /// </remarks>
    public bool ReportDeaths
    {
        get => ConfiguredReportDeaths ?? (!WebOnly && Dialer is null && !(ReportDeathsAfter - MajorityWatch.LogFlushTime < StopWithoutMajorityAfter));
        set => ConfiguredReportDeaths = value;
    }

    /// <summary>
    /// With <see cref="ReportDeaths"/>, how long a silo that gossip has declared dead may take to recover before it is reported to Orleans. A garbage
    /// collection or a virtual machine migration may only have paused the silo. Zero reports every death immediately. Must be at most one hour. Default: 6 s.
    /// </summary>
    public TimeSpan ReportDeathsAfter { get; set; } = TimeSpan.FromSeconds(DefaultReportSeconds);

    /// <summary>
    /// How long a silo may fail to reach a majority of the voters (the members that store the membership table) before it ends its own process. The purpose is
    /// to exit before other silos declare it dead and activate its grains a second time. The silo refuses to start if the value is below 1 s, or too large to
    /// exit in time. With Orleans' default probe settings, the maximum is 3 s. Default: null, which means that the silo keeps running.
    /// </summary>
    public TimeSpan? StopWithoutMajorityAfter { get; set; }

    /// <summary>The value that the application gave <see cref="ReportDeaths"/>, or null.</summary>
    internal bool? ConfiguredReportDeaths { get; private set; }

    /// <summary>
    /// Whether a client fails to start if none of the seeds' host names can be resolved. The gateway list provider makes this check, so that it is repeated
    /// when Orleans retries the client's startup. The node cannot repeat it, because a node starts only once.
    /// </summary>
    internal bool ClientSeedsMustResolve { get; set; }
}
