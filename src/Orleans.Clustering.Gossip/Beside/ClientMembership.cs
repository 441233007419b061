using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives Orleans' membership to the node of a client with another provider, as its seeds and for its messages. It asks the management grain, because a list of
/// gateways has neither silo ports nor all silos. It resolves its services late, because it is a part of the options.
/// </summary>
internal sealed partial class ClientMembership(IServiceProvider services, ILogger<ClientMembership> logger) : ISeedProvider
{
    /// <summary>The time between two questions while gossip and the last answer differ. Otherwise they are rare, because each reads the table.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private volatile (SiloAddress Address, SiloStatus Status)[] _silos = [];
    private long _readAt;
    private bool _hasFailed;

    private GossipNode Node => field ??= services.GetRequiredService<GossipNode>();

    private bool AgreesWithGossip => !_hasFailed
        && Node.View.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>().ToHashSet()
            .SetEquals(_silos.Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.Address));

    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        new(GossipPorts.SeedsOf(_silos, Node, services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value));

    /// <summary>Asks Orleans once. A failure keeps the last answer.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            var management = services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
            var silos = await management.GetHosts(onlyActive: false).WaitAsync(cancellationToken).ConfigureAwait(false);
            _silos = [.. silos.Select(static silo => (silo.Key, silo.Value))];
            (_readAt, _hasFailed) = (TimeProvider.System.GetTimestamp(), false);
            MembershipFeed.Give(Node, _silos);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            if (!_hasFailed)
            {
                _hasFailed = true;
                LogUnread(e.Message);
            }
        }
    }

    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        var longest = services.GetRequiredService<IOptions<GatewayOptions>>().Value.GatewayListRefreshPeriod;
        using var timer = new PeriodicTimer(Period, TimeProvider.System);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!AgreesWithGossip || TimeProvider.System.GetElapsedTime(_readAt) >= longest)
            {
                await ReadAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public override string ToString() => "Orleans' membership";

    [LoggerMessage(EventId = 40, Level = LogLevel.Warning,
        Message = "Could not ask Orleans for its silos, so messages go by the last answer. The client keeps trying. "
            + "If this lasts, check that it may call IManagementGrain.GetHosts. {Reason}")]
    private partial void LogUnread(string reason);
}
