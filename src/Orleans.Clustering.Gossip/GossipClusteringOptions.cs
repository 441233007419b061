using System.ComponentModel;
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
/// the code that configures the silo or client. Lists, such as the seeds and the keys, get the entries of all sources, in that order.
/// </remarks>
public sealed class GossipClusteringOptions : GossipOptions
{
    internal const int DefaultInitializationSeconds = 180;
    internal const int DefaultReportSeconds = 6;

    private readonly Choice<bool> _reportDeaths = new();
    private readonly Choice<TimeSpan> _reportDeathsAfter = new();

    /// <summary>
    /// Creates options with <see cref="GossipOptions.Table"/> already set. With another provider, it becomes null if it is unused. It also sets
    /// <see cref="GossipOptions.AllowClusterRename"/>, because Orleans' data belongs to the service and not to the cluster.
    /// </summary>
    public GossipClusteringOptions() => (Table, AllowClusterRename) = (new TableOptions(), true);

    /// <summary>
    /// How long a starting silo waits for the membership table before it fails with an error that names the cause. Must be greater than zero and less
    /// than the 5 minutes that Orleans gives a silo to join by default. Default: 3 minutes, which outlasts the wait for a successor table.
    /// </summary>
    public TimeSpan InitializationTimeout { get; set; } = TimeSpan.FromSeconds(DefaultInitializationSeconds);

    /// <summary>
    /// When this silo votes to declare another silo dead, ahead of Orleans' own probes. If you set it, <see cref="ReportDeaths"/> and
    /// <see cref="ReportDeathsAfter"/> have no effect. Default: null, which means <see cref="DeathVotes.OnProof"/> unless one of those two is set.
    /// </summary>
    /// <remarks>
    /// A timeout never counts while either silo has a debugger. Nor does it with <see cref="GossipOptions.WebOnly"/> or a <see cref="GossipOptions.Dialer"/>,
    /// because a busy thread pool silences such links.
    /// </remarks>
    public DeathVotes? DeathVotes { get; set; }

    /// <summary>
    /// Whether unresponsive silos may be reported to Orleans. Prefer <see cref="DeathVotes"/>. If you set false, only a silo that has exited is reported. If
    /// you set true, one silo's vote declares an unresponsive or paused silo dead after <see cref="ReportDeathsAfter"/>.
    /// </summary>
    /// <remarks>
    /// Unless you set it, it reads as false with <see cref="GossipOptions.WebOnly"/> or a <see cref="GossipOptions.Dialer"/>. It also does if you set a
    /// <see cref="ReportDeathsAfter"/> within which <see cref="StopWithoutMajorityAfter"/> cannot end a silo.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool ReportDeaths
    {
        get => _reportDeaths.Or(MayReportSilenceByDefault);
        set => _reportDeaths.Set(value);
    }

    /// <summary>
    /// If you set this or <see cref="ReportDeaths"/>: how long a silo that gossip has declared dead may take to recover before it is reported to Orleans, even
    /// if it is only paused. That replaces Orleans' times. Zero reports every death immediately. Must be at most one hour. Default: 6 s.
    /// Prefer <see cref="DeathVotes"/> with <see cref="DeathVotes.AfterSilence"/>, which spares a paused silo.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan ReportDeathsAfter
    {
        get => _reportDeathsAfter.Or(TimeSpan.FromSeconds(DefaultReportSeconds));
        set => _reportDeathsAfter.Set(value);
    }

    /// <summary>
    /// How long a silo may fail to reach a majority of the voters (the members that store the membership table) before it ends its own process. The purpose is
    /// to exit before other silos declare it dead and activate its grains a second time. The silo refuses to start if the value is below 1 s, or too large to
    /// exit in time. With Orleans' default probe settings, the maximum is 3 s. Default: null, which means that the silo keeps running.
    /// </summary>
    public TimeSpan? StopWithoutMajorityAfter { get; set; }

    /// <summary>The value that the application gave <see cref="ReportDeaths"/>, or null if none counts.</summary>
    internal bool? ConfiguredReportDeaths => DeathVotes is null ? _reportDeaths.Value : null;

    /// <summary>The value that the application gave <see cref="ReportDeathsAfter"/>, or null if none counts.</summary>
    internal TimeSpan? ConfiguredReportDeathsAfter => DeathVotes is null ? _reportDeathsAfter.Value : null;

    /// <summary>Whether the silence of another silo can count against it at all.</summary>
    internal bool MayReportSilence => ConfiguredReportDeaths ?? MayReportSilenceByDefault;

    private bool MayReportSilenceByDefault =>
        !WebOnly && Dialer is null && !(ConfiguredReportDeathsAfter - MajorityWatch.LogFlushTime < StopWithoutMajorityAfter);

    /// <summary>
    /// Whether a client fails to start if none of the seeds' host names can be resolved. The gateway list provider makes this check, so that it is repeated
    /// when Orleans retries the client's startup. The node cannot repeat it, because a node starts only once.
    /// </summary>
    internal bool ClientSeedsMustResolve { get; set; }

    /// <summary>With another provider: the gossip port that the application has set, or 0. Other silos probably have it too.</summary>
    internal int ConfiguredPort { get; set; }

    /// <summary>Whether the silo has voters only because a program for version 0.4 may need them; see <see cref="TableMode.IsImplied"/>.</summary>
    internal bool HasImpliedVoters { get; set; }

    /// <summary>An option for which it matters whether it was set. .NET's configuration binder reads each property without a key, and writes it back.</summary>
    private sealed class Choice<T>
        where T : struct
    {
        private T? _lastRead;

        public T? Value { get; private set; }

        public T Or(T byDefault) => Value ?? (_lastRead = byDefault).Value;

        public void Set(T value) => (Value, _lastRead) = (value.Equals(_lastRead) ? null : value, null);
    }
}
