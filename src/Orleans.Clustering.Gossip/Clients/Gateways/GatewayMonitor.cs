using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the <see cref="GatewayMasks"/> of a client.</summary>
internal sealed partial class GatewayMonitor(GossipNode node, IServiceProvider services, SafeLogger<GatewayWatch> logger)
{
    /// <summary>Short beside the second that gossip needs for a suspicion, and beside the two after which Orleans ends a mask.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken stopping)
    {
        if (!OrleansGateways.AreNamesKnown)
        {
            LogUnsupported(error: null);
            return;
        }

        try
        {
            var masks = new GatewayMasks(new OrleansGateways(services));
            using var timer = new PeriodicTimer(Period, TimeProvider.System);
            while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
            {
                masks.Update(node.Messages.HostLink.Silos);
            }
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            LogUnsupported(e);
        }
    }

    [LoggerMessage(EventId = 133, Level = LogLevel.Warning,
        Message = "This client cannot keep calls away from the gateway of a silent silo, because it does not know this version of Orleans. "
            + "Update the Orleans.Gossip packages.")]
    private partial void LogUnsupported(Exception? error);
}
