using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Keeps migrations away from silos that stop. A migrating grain has left its changes unsaved, so its destination must not refuse it. Instead, a stopping
/// silo tells the others, and waits for the migrations that they have begun. Thread-safe.
/// </summary>
internal sealed class StoppingSilos(GossipNode node, SiloManifests manifests, ISiloStatusOracle status, IOptions<GossipPlacementOptions> options)
{
    private readonly Lock _gate = new();
    private readonly HashSet<SiloAddress> _stopping = [];
    private readonly HashSet<Task> _migrations = [];

    /// <summary>Tells the other silos that this one stops, and waits until they answer or their time is up. Never throws.</summary>
    public async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        var others = node.Messages.HostLink.Silos.Where(member => member is { IsLocal: false, IsPresent: true } && MayMigrate(member));
        var orders = others.Select(silo => new SiloCommandClient(node, silo) { Timeout = options.Value.ConfirmationTimeout });
        await Task.WhenAll(
            orders.Select(each => each.GiveAsync(SiloCommandKind.SeeStop, cancellationToken))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Records the stop of another silo. Completes when the migrations have ended that could still go there.</summary>
    public Task OnStopAsync(SiloAddress silo)
    {
        lock (_gate)
        {
            _stopping.RemoveWhere(earlier => status.IsDeadSilo(earlier));
            _stopping.Add(silo);
            return Task.WhenAll(_migrations);
        }
    }

    public bool Contains(SiloAddress silo)
    {
        lock (_gate)
        {
            return _stopping.Contains(silo);
        }
    }

    /// <summary>Records a migration that is about to begin. Returns false if its destination stops.</summary>
    /// <param name="destination">The planned destination.</param>
    /// <param name="ended">Completes when the grain has left this silo.</param>
    public bool TryAdd(SiloAddress destination, Task ended)
    {
        lock (_gate)
        {
            _migrations.RemoveWhere(static migration => migration.IsCompleted);
            if (_stopping.Contains(destination))
            {
                return false;
            }

            _migrations.Add(ended);
            return true;
        }
    }

    private bool MayMigrate(global::Gossip.ClusterMember member) =>
        SiloAddressMetadata.SiloOf(member) is { } silo && status.GetApproximateSiloStatus(silo) == SiloStatus.Active && manifests.PublishesShapes(silo);
}
