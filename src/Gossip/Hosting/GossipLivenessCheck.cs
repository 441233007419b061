using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Hosting;

/// <summary>
/// Fails only if the process must be restarted: after an internal error, or if the table's data directory is gone. It does not fail if other nodes are
/// unreachable, the disk is full or the table has no majority, because the node then retries by itself.
/// </summary>
internal sealed class GossipLivenessCheck(GossipNode node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        (node.FatalError ?? node.Context.EndedLoop) is { } fault
            ? context.Failed($"The gossip node cannot recover by itself. Restart the process. {fault.Message}", fault)
            : HealthCheckResult.Healthy($"The gossip node is {node.State}."));
}
