using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection;

/// <summary>Renews the key ring when any instance creates, revokes or deletes a key, and after a failure. ASP.NET Core alone does it once a day.</summary>
internal sealed class KeyWatcher(StoredKeys stored, StoreRepository repository, ClusterKeyManager keys, IKeyRingProvider rings, GossipNode node)
    : BackgroundService
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ImportPeriod = TimeSpan.FromMinutes(1);

    private int _isRetrying;

    public void Import() => RenewIf(repository.Former is { } former && former.Read() is null);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var retries = node.Time.CreateTimer(_ => Retry(), null, RetryPeriod, RetryPeriod);
        using var imports = node.Time.CreateTimer(_ => Import(), null, ImportPeriod, ImportPeriod);
        try
        {
            await foreach (var _ in stored.WatchAsync(stoppingToken).ConfigureAwait(false))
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

    /// <summary>Retries a failed read. Only one attempt runs at a time, because each blocks a thread and can outlast the timer's period.</summary>
    private void Retry()
    {
        if (Interlocked.Exchange(ref _isRetrying, 1) == 0)
        {
            RenewIf(keys.IsOutdated);
            Volatile.Write(ref _isRetrying, 0);
        }
    }

    private void RenewIf(bool isDue)
    {
        try
        {
            if (isDue)
            {
                keys.Renew();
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
