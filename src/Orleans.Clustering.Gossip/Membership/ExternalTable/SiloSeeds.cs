using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Provides a silo with the other silos of Orleans' membership as seeds. It resolves its services late, because it is a part of the options.</summary>
internal sealed class SiloSeeds(IServiceProvider services) : ISeedProvider
{
    private bool _hasRead;

    public async ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        if (!_hasRead)
        {
            // Reminders start the node while Orleans is still opening its table.
            await membership.MembershipUpdates.AnyAsync(static view => view.Version != MembershipVersion.MinValue, cancellationToken).ConfigureAwait(false);

            // Each silo reads after it has begun to listen. So of two silos that start together, at least one finds the other.
            await membership.Refresh(default, cancellationToken).ConfigureAwait(false);
            _hasRead = true;
        }

        var own = services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        return GossipPorts.SeedsOf(
            membership.CurrentSnapshot.Members.Values.Where(silo => !silo.SiloAddress.Endpoint.Equals(own)).Select(silo => (silo.SiloAddress, silo.Status)),
            services.GetRequiredService<GossipNode>(),
            services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value);
    }

    public override string ToString() => "Orleans' membership";
}
