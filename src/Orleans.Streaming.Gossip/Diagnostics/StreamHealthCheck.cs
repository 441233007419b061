using Gossip;
using Gossip.Operations;
using Gossip.Primitives;
using Gossip.Silos;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Streaming.Gossip;

/// <summary>Reports what keeps events from being delivered. It is at worst degraded, because a restart of this node would not help.</summary>
internal sealed class StreamHealthCheck(GossipNode node, IEnumerable<StreamProviderName> providers, IEnumerable<StreamDelivery> deliveries) : IHealthCheck
{
    public const string Name = "gossip-streams";

    /// <summary>The time that this silo has for an event that was old when it read it, as after an outage or by a wrong clock.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<string> problems = [.. deliveries.SelectMany(static delivery => delivery.Problems), .. deliveries.Select(DescribeOverdue).OfType<string>()];
        if (node.State == GossipNodeState.Running && !deliveries.Any())
        {
            problems.AddRange(providers.Select(provider => StreamReaderMetadata.FindProblem(node.View, provider.Name)).OfType<string>());
        }

        return Task.FromResult(problems.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(' ', problems)));
    }

    private static string? DescribeOverdue(StreamDelivery delivery)
    {
        var now = TimeProvider.System.GetUtcNow();
        var readBy = TimeProvider.System.GetInstant() - Grace;
        var overdue = delivery.ListWaiting().FindAll(each => now - each.Since >= BacklogRow.Overdue && each.First.Batch.Entry.ReadAt <= readBy);
        if (overdue.MinBy(static each => each.Since) is not { } oldest)
        {
            return null;
        }

        return UntrustedText.Clean($"{oldest.ToRow(delivery.Provider).Describe(now)} `gossip streams` lists all that wait. Overdue here: {overdue.Count}.");
    }
}

/// <summary>A provider that this silo or client has added.</summary>
internal sealed record StreamProviderName(string Name);
