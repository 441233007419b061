using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo ready while voters that it never asked for have no majority. Silos of 0.5 do not vote, so a rollout would stop at the first.</summary>
internal sealed class ImpliedVotersHealthCheck(IHealthCheck nodeCheck, GossipNode node) : IHealthCheck
{
    private const string NodeCheckName = "gossip";

    public static void WrapNodeCheck(HealthCheckServiceOptions checks)
    {
        foreach (var registration in checks.Registrations.Where(static registration => registration.Name == NodeCheckName))
        {
            var create = registration.Factory;
            registration.Factory = services => Wrap(create(services), services);
        }
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var result = await nodeCheck.CheckHealthAsync(context, cancellationToken).ConfigureAwait(false);
        if (result.Status == HealthStatus.Healthy || result.Exception is not null || node.State != GossipNodeState.Running)
        {
            return result;
        }

        var table = await node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false);
        if (table.HasQuorum)
        {
            return result;
        }

        return HealthCheckResult.Degraded($"{result.Description} If you use neither the store nor locks, call AddGossip().", data: result.Data);
    }

    private static IHealthCheck Wrap(IHealthCheck nodeCheck, IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
        var applies = options is { HasImpliedVoters: true, Table: not null } && services.GetRequiredService<TableInUse>().IsBeside;
        return applies ? new ImpliedVotersHealthCheck(nodeCheck, services.GetRequiredService<GossipNode>()) : nodeCheck;
    }
}
