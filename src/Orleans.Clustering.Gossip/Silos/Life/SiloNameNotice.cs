using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Gossips the silo's name, because the tool cannot read another provider's table.</summary>
internal sealed partial class SiloNameNotice(GossipNode node, IOptions<SiloOptions> silo, SafeLogger<SiloNameNotice> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The stage precedes the opening of the handlers, so a node that lists the silo as active has its name.</summary>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(SiloNameNotice), ServiceLifecycleStage.BecomeActive, AnnounceAsync);

    private async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        try
        {
            await node.Messages.HostLink.AnnounceSiloNameAsync(silo.Value.SiloName, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            LogUnannounced(e); // only operators need the name, so the silo starts without it
        }
    }

    [LoggerMessage(EventId = 32, Level = LogLevel.Debug,
        Message = "Could not publish this silo's name. In the `gossip` tool, use the silo's address or node name instead.")]
    private partial void LogUnannounced(Exception error);
}
