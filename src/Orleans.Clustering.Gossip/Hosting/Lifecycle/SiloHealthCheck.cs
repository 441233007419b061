using Gossip;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Reports whether the silo is active. Without this check, a web server in the same process could report readiness before the silo is active.
/// </summary>
internal sealed class SiloHealthCheck(GossipNode node, ISiloStatusOracle silo, TableMode table, SplitBrainMonitor split) : IHealthCheck
{
    public const string Name = "gossip-silo";

    /// <summary>The tag of readiness checks.</summary>
    public const string Tag = "ready";

    private volatile bool _hadQuorum;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var status = silo.CurrentStatus;
        if (status == SiloStatus.Active)
        {
            _hadQuorum = true;
            return split.Finding is { } finding ? HealthCheckResult.Degraded(finding) : HealthCheckResult.Healthy("The silo is active.");
        }

        var mayAwaitTable = !table.IsExternal && node.State == GossipNodeState.Running;
        if (mayAwaitTable && (await node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false)).HasQuorum)
        {
            _hadQuorum = true;
        }

        // While the silo waits for the table, report only Degraded. Whether that wait is unhealthy is left to the node's own health check, which knows which
        // nodes are missing. That check tolerates the loss of a majority, so only the first wait counts.
        return mayAwaitTable && !_hadQuorum
            ? HealthCheckResult.Degraded("The silo is waiting for the membership table.")
            : new HealthCheckResult(context.Registration.FailureStatus, $"The silo is not active: its status is {status}.");
    }
}
