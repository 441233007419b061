using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Ends a silo that reaches no majority of the voters, if <see cref="GossipClusteringOptions.StopWithoutMajorityAfter"/> is set. Other silos may then have a
/// majority, declare this one dead and activate its grains.
/// </summary>
/// <remarks>
/// It reads the table in short periods, because each answer proves a majority. Several reads must fail in a row, so that a pause of this process, which
/// fails one of them, does not end the silo.
/// </remarks>
internal sealed partial class MajorityWatch(SiloNode silo, IServiceProvider services, IOptions<GossipClusteringOptions> options, ILogger<MajorityWatch> logger) : SiloTask
{
    /// <summary>The number of failed reads that end the silo.</summary>
    private const int Failures = 4;

    /// <summary>The time that Orleans gives the loggers before it ends a process.</summary>
    private static readonly TimeSpan EndingTime = TimeSpan.FromSeconds(2);

    /// <summary>Gets the longest <see cref="GossipClusteringOptions.StopWithoutMajorityAfter"/> that ends a silo before others may activate its grains.</summary>
    public static TimeSpan Longest(GossipClusteringOptions options, ClusterMembershipOptions orleans)
    {
        // One probe is not counted: the first one can begin just as the silo is cut off, and fail without waiting for its timeout.
        var probes = orleans.MinProbeTimeout.TotalSeconds * (orleans.NumMissedProbesLimit - 1);
        var earliest = options.ReportDeaths ? Math.Min(probes, options.ReportDeathsAfter.TotalSeconds) : probes;
        return TimeSpan.FromSeconds(Math.Min(earliest, TimeSpan.SecondsPerDay)) - EndingTime;
    }

    protected override async Task RunAsync()
    {
        if (options.Value.StopWithoutMajorityAfter is not { } limit)
        {
            return;
        }

        var period = limit / (Failures + 1); // the majority can be lost just after a read, one period before the first failure begins
        for (var failures = 0; failures < Failures;)
        {
            var next = Task.Delay(period, TimeProvider.System, Stopping);
            failures = await silo.HasMajorityAsync(period, Stopping).ConfigureAwait(false) ? 0 : failures + 1;
            await next.ConfigureAwait(false);
        }

        LogLost(limit);
        var errors = (IFatalErrorHandler)services.GetService(typeof(IFatalErrorHandler))!;
        errors.OnFatalException(this, $"This silo reached no majority of the voters for {limit}.", null);
    }

    [LoggerMessage(EventId = 8, Level = LogLevel.Critical,
        Message = "This silo reached no majority of the voters for {Time}, so other silos may declare it dead and activate its grains. It ends, as StopWithoutMajorityAfter demands.")]
    private partial void LogLost(TimeSpan time);
}
