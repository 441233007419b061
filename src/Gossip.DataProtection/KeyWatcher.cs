using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection;

/// <summary>Renews the key ring when any instance creates, revokes or deletes a key, and after a failure. ASP.NET Core alone does it once a day.</summary>
internal sealed class KeyWatcher(IGossipStore store, ClusterKeyManager keys, IKeyRingProvider rings, GossipNode? node = null) : BackgroundService
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var retries = (node?.Time ?? TimeProvider.System).CreateTimer(_ => RenewIf(keys.HasFailed), null, RetryPeriod, RetryPeriod);
        try
        {
            await foreach (var _ in store.WatchAsync(StoreRepository.Prefix, stoppingToken).ConfigureAwait(false))
            {
                RenewIf(true);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // A host that is disposed without a stop would log this as a failure.
        }
        catch (GossipException e) when (e is GossipStoppedException or GossipStateException { State: GossipNodeState.Stopping or GossipNodeState.Stopped })
        {
            // The node can stop before this service.
        }
    }

    private void RenewIf(bool isDue)
    {
        try
        {
            if (isDue)
            {
                keys.GetAllKeys(); // after a failure, ASP.NET Core keeps its ring for two minutes, so revocations must not depend on it
                keys.OnChanged();
                rings.GetCurrentKeyRing();
            }
        }
#pragma warning disable CA1031 // the health check shows it
        catch (Exception)
#pragma warning restore CA1031
        {
            // The timer tries again.
        }
    }
}
