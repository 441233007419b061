using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Placement.Rebalancing;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Suspends Orleans' rebalancer while this silo is cordoned. It would keep sending grains towards the emptiest silo, and those would move among the others,
/// or be deactivated. Each suspension is short, so none outlasts a crash of this silo for long.
/// </summary>
internal sealed partial class RebalancerPause(GossipNode node, IServiceProvider services, SafeLogger<RebalancerPause> logger) : SiloBackgroundTask(node, logger)
{
    private static readonly TimeSpan Suspension = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    protected override async Task RunAsync()
    {
        if (services.GetService<IActivationRebalancer>() is not { } rebalancer)
        {
            return;
        }

        while (true)
        {
            await Node.WaitForViewAsync(static view => SiloMetadata.IsCordoned(view.Local), Stopping).ConfigureAwait(false);
            await TrySuspendAsync(rebalancer).WaitAsync(Stopping).ConfigureAwait(false);
            await Task.Delay(Interval, TimeProvider.System, Stopping).ConfigureAwait(false);
        }
    }

    private async Task TrySuspendAsync(IActivationRebalancer rebalancer)
    {
        try
        {
            // A suspension replaces the previous one, which may be a longer one of the application.
            var report = await rebalancer.GetRebalancingReport(force: true).ConfigureAwait(false);
            if (report.Status == RebalancerStatus.Executing || report.SuspensionDuration < Suspension / 2)
            {
                await rebalancer.SuspendRebalancing(Suspension).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            LogFailed(e);
        }
    }

    [LoggerMessage(89, LogLevel.Warning,
        "Could not suspend Orleans' rebalancer while this silo is cordoned, so it may move grains needlessly. The silo retries.")]
    private partial void LogFailed(Exception error);
}
