using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Hosting;

/// <summary>
/// Reports whether the node takes part in the cluster. Healthy: it runs, and knows other members if it should. Degraded: it has seeds but found no
/// other member, or it misses answers. Unhealthy: it does not run.
/// </summary>
/// <remarks>
/// For a node with a table, it also reports whether calls to the table can succeed, as far as the node knows without asking. Unhealthy: there is no
/// table yet, or no majority of its voters. Degraded: a majority is available, but not all voters, so one more failure may stop the table. A table that
/// only waits for nodes that have not started yet also counts as degraded. Use this as a readiness check, not as a liveness check: a restart fixes none
/// of these states. The same holds for the lock store once it is used.
/// </remarks>
internal sealed class GossipHealthCheck(GossipNode node) : IHealthCheck
{
    /// <summary>Half of the worst score. From there on, the node itself is probably the cause of the missing answers.</summary>
    private const int DoubtfulScore = 4;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (node.State != GossipNodeState.Running || node.RuntimeOrNull is not { } runtime)
        {
            return context.Failed($"The gossip node is {node.State}.");
        }

        if (runtime.Fault is { } fault)
        {
            return context.Failed($"The gossip node cannot recover by itself. Restart the process. {fault.Message}", fault);
        }

        var score = await node.GetHealthScoreAsync(cancellationToken).ConfigureAwait(false);
        var view = node.View;
        var present = view.Present.Count();
        var data = new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["node"] = view.Local.Instance.ToString(),
            ["present"] = present,
            ["suspect"] = view.InState(MemberState.Suspect).Count(),
            ["dead"] = view.InState(MemberState.Dead).Count(),
            ["healthScore"] = score,
        };
        if (runtime.Table is not null)
        {
            var table = await node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false);
            data["tableEpoch"] = table.Epoch;
            data["tableAcceptors"] = table.Acceptors.Length;
            data["tableAcceptorsServing"] = table.Acceptors.Count(acceptor => acceptor.State == TableAcceptorState.Serving);
            data["tableSeat"] = table.IsVoter;
            if (await JudgeAsync("The table", table).ConfigureAwait(false) is { } problem)
            {
                return problem;
            }

            if (table.Coordination is { } locks && await JudgeAsync("The lock store", locks).ConfigureAwait(false) is { } other)
            {
                return other;
            }
        }

        var summary = string.Create(CultureInfo.InvariantCulture, $"{present} members are present.");
        if (present == 1 && !runtime.SeedsAreGuesses)
        {
            return HealthCheckResult.Degraded("The node reached no seed and is the only member. See the log for the answer of each seed.", data: data);
        }

        return score >= DoubtfulScore
            ? HealthCheckResult.Degraded($"{summary} This node misses answers. It may be overloaded, or its network may be failing.", data: data)
            : HealthCheckResult.Healthy(summary, data);

        async ValueTask<HealthCheckResult?> JudgeAsync(string register, TableStatus status) =>
            !status.HasQuorum && status.WaitsForNodes && !await runtime.Seeds.HasUnknownNodesAsync(ifNameless: status.IsFounded, cancellationToken).ConfigureAwait(false)
                ? HealthCheckResult.Degraded($"{register} waits for nodes that have not started yet. {status.Diagnosis}", data: data)
            : !status.HasQuorum ? context.Failed($"{register} has no quorum. {status.Diagnosis}", data: data)
            : status.Diagnosis.Length > 0 ? HealthCheckResult.Degraded($"{register} misses a voter. {status.Diagnosis}", data: data)
            : null;
    }
}
