using Gossip.Runtime;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Implements <see cref="GossipClusteringOptions.StopWithoutMajorityAfter"/>: ends this silo's process when it cannot reach a majority of the voters (the
/// members that store the membership table). Other silos may still have a majority, in which case they would declare this silo dead and activate its grains a
/// second time.
/// </summary>
/// <remarks>
/// It reads the table at short intervals, because a successful read proves that a majority is reachable. Only several consecutive failures end the
/// silo, because a pause of this process can make a single read fail.
/// </remarks>
internal sealed partial class MajorityMonitor(
    SiloNode silo, IServiceProvider services, IOptions<GossipClusteringOptions> options, SafeLogger<MajorityWatch> logger)
    : SiloBackgroundTask(silo.Node, logger)
{
    /// <summary>The number of consecutive failed reads after which the silo ends.</summary>
    private const int MaxConsecutiveFailures = 4;

    /// <summary>The time that Orleans allows for flushing logs before it ends a process.</summary>
    public static readonly TimeSpan LogFlushTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets the largest <see cref="GossipClusteringOptions.StopWithoutMajorityAfter"/> that still ends this silo before other silos can activate its
    /// grains.
    /// </summary>
    public static TimeSpan GetMaxStopWithoutMajorityAfter(ClusterMembershipOptions membership)
    {
        // Orleans votes a silo dead after NumMissedProbesLimit failed probes. The first one is not counted, because it can fail as soon as the silo is cut off,
        // without waiting for its timeout.
        var probeSeconds = membership.MinProbeTimeout.TotalSeconds * (membership.NumMissedProbesLimit - 1);
        return TimeSpan.FromSeconds(Math.Min(probeSeconds, TimeSpan.SecondsPerDay)) - LogFlushTime;
    }

    /// <summary>Completes within the limit after the majority is lost. The given function checks for a majority, within a timeout.</summary>
    public static async Task WaitForLossAsync(TimeSpan limit, Func<TimeSpan, Task<bool>> hasMajority, TimeProvider time, CancellationToken stopping)
    {
        // The limit must cover one period for each failed read, plus one more. The majority can be lost just after a successful read, and a full period then
        // passes before the next read starts.
        var period = limit / (MaxConsecutiveFailures + 1);
        var failures = 0;
        while (failures < MaxConsecutiveFailures)
        {
            var next = Task.Delay(period, time, stopping);
            if (await hasMajority(period).ConfigureAwait(false))
            {
                failures = 0;
            }
            else
            {
                failures++;
            }

            await next.ConfigureAwait(false);
        }
    }

    protected override async Task RunAsync()
    {
        if (options.Value.StopWithoutMajorityAfter is not { } limit)
        {
            return;
        }

        await WaitForLossAsync(limit, timeout => silo.HasMajorityAsync(timeout, Stopping), TimeProvider.System, Stopping).ConfigureAwait(false);
        LogLost(limit);
        var fatalErrorHandler = (IFatalErrorHandler)services.GetService(typeof(IFatalErrorHandler))!;
        fatalErrorHandler.OnFatalException(this, $"This silo could not reach a majority of the voters for {limit}.", null);
    }

    [LoggerMessage(EventId = 8, Level = LogLevel.Critical,
        Message = "This silo could not reach a majority of the voters for {Time}, so other silos may declare it dead and activate its grains. "
            + "The silo is exiting, because StopWithoutMajorityAfter is set.")]
    private partial void LogLost(TimeSpan time);
}
