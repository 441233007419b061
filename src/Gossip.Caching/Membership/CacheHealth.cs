using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Caching;

/// <summary>Reports what keeps the cache from working on this node, and what to do.</summary>
internal static class CacheHealth
{
    /// <summary>A node is unhealthy only when its own calls fail. A fault elsewhere must not take the whole farm out of service.</summary>
    public static HealthCheckResult Of(MembershipManager manager)
    {
        if (manager.HasEnded)
        {
            return HealthCheckResult.Unhealthy("The gossip node has left the cluster.");
        }

        return manager.Read<HealthCheckResult?>(static membership => Of(membership)) ?? HealthCheckResult.Degraded("The gossip node has not started.");
    }

    /// <summary>Returns null unless the node has waited for its seeds for longer than a start takes.</summary>
    public static string? DescribeSilentSeeds(CacheMembership membership) =>
        membership is { OutageHeartbeats: >= CacheTiming.LostHeartbeats, SilentSeeds: [_, ..] }
        ? $"This node begins no cache, because the seeds {string.Join(", ", membership.SilentSeeds)} do not answer or resolve. "
            + "The cache may continue there. "
            + "Restore the connection, or start them. If their machines are lost, remove them from Seeds. If stale values do no harm, set AllowStaleValues."
        : null;

    private static string? DescribeSuspects(CacheMembership membership)
    {
        var table = membership.Table;
        var relevant = membership.Peers.Where(peer => table is null || table.HasNode(peer.Node));
        var names = NamesOf(relevant.Where(static peer => peer.IsSuspect));
        return names.Length == 0 ? null : $"These nodes are slow or not responding: {names}. Run 'gossip doctor' to find the cause.";
    }

    private static string NamesOf(IEnumerable<CachePeer> peers) => string.Join(", ", peers.Select(static peer => peer.Node.Id.DisplayName));

    private static HealthCheckResult Of(CacheMembership membership)
    {
        var blame = DescribeSuspects(membership);
        return membership switch
        {
            _ when DescribeSilentSeeds(membership) is { } problem => HealthCheckResult.Unhealthy(problem),
            { OutageHeartbeats: >= CacheTiming.LostHeartbeats, AwaitsMissingNodes: true } => HealthCheckResult.Unhealthy(
                $"This node's cache calls fail, because it cannot reach {NamesOf(membership.Peers.Where(static peer => peer.IsMissing))}, "
                    + "where the cache may continue. Restore the connection, or start what has stopped. If those machines are lost, "
                    + "remove them from Seeds, and restart all nodes that report this, which begins an empty cache."),
            { OutageHeartbeats: >= CacheTiming.LostHeartbeats } => HealthCheckResult.Unhealthy(
                "This node cannot reach a majority of the cache's nodes, so its calls fail. "
                    + $"If they do not respond within a minute, it starts an empty cache. {blame}"),
            { State: MembershipState.Searching } => HealthCheckResult.Degraded($"This node is looking for the other nodes of the cache. {blame}"),
            { State: MembershipState.NonMember, LastLeaveReason: LeaveReason.Expelled } => HealthCheckResult.Degraded(
                "This node temporarily stores no entries, because it was slow or partitioned. Check its CPU, thread pool and network."),
            _ => blame is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(blame),
        };
    }
}
