using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Gossips the silo's name and gateway, because the tool and clients cannot read another provider's table.</summary>
internal sealed partial class SiloAnnouncement(GossipNode node, IServiceProvider services, SafeLogger<SiloAnnouncement> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The stage precedes the opening of the handlers, so a node that lists the silo as active has its name.</summary>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(SiloAnnouncement), ServiceLifecycleStage.BecomeActive, AnnounceAsync);

    private async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        var silo = services.GetRequiredService<ILocalSiloDetails>();
        try
        {
            if (silo.GatewayAddress is { } gateway)
            {
                await node.Messages.HostLink.AnnounceGatewayAsync(gateway.Endpoint, cancellationToken).ConfigureAwait(false);
            }

            await node.Messages.HostLink.AnnounceSiloNameAsync(silo.Name, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            LogUnannounced(e); // the silo serves without both
        }
    }

    [LoggerMessage(EventId = 32, Level = LogLevel.Debug,
        Message = "Could not publish this silo's gateway and name. In the `gossip` tool, use the silo's address or node name instead.")]
    private partial void LogUnannounced(Exception error);
}
