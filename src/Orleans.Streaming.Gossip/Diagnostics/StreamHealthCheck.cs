using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Streaming.Gossip;

/// <summary>Reports what keeps events from being delivered. It is at worst degraded, because a restart of this node would not help.</summary>
internal sealed class StreamHealthCheck(GossipNode node, IEnumerable<StreamProviderName> providers, IEnumerable<StreamDelivery> deliveries) : IHealthCheck
{
    public const string Name = "gossip-streams";

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<string> problems = [.. deliveries.SelectMany(static delivery => delivery.Problems)];
        if (node.State == GossipNodeState.Running && !deliveries.Any())
        {
            problems.AddRange(providers.Select(provider => StreamReaders.FindProblem(node.View, provider.Name)).OfType<string>());
        }

        return Task.FromResult(problems.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(' ', problems)));
    }
}

/// <summary>A provider that this silo or client has added.</summary>
internal sealed record StreamProviderName(string Name);
