using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Caching;

/// <summary>Says what keeps the cache from working on this node, and what to do.</summary>
internal static class CacheHealth
{
    /// <summary>A node is unhealthy only when its own calls fail. A fault elsewhere must not take the whole farm out of service.</summary>
    public static HealthCheckResult Of(SeatKeeper keeper) => keeper.HasEnded ? HealthCheckResult.Unhealthy("The gossip node has left the cluster.")
        : keeper.Ask<HealthCheckResult?>(static roster => Of(roster)) ?? HealthCheckResult.Degraded("The gossip node has not started.");

    private static HealthCheckResult Of(Roster roster)
    {
        var sick = roster.Peers.Where(peer => peer.IsSuspect && roster.Table?.Seats.Any(seat => seat.Node == peer.Node) != false).ToList();
        var blame = sick.Count == 0 ? null
            : $"These nodes are slow or silent: {string.Join(", ", sick.Select(static peer => peer.Node.Id.DisplayName))}. 'gossip doctor' seeks the cause.";
        return roster switch
        {
            { UnservedBeats: >= CacheTiming.LostBeats } => HealthCheckResult.Unhealthy(
                $"This node reaches no majority of the cache's nodes, so its calls fail. If they stay silent for a minute, it begins an empty cache. {blame}"),
            { Table: null } => HealthCheckResult.Degraded($"This node is looking for the other nodes of the cache. {blame}"),
            { Seat: null, LastSeatEnd: SeatEnd.Expelled } => HealthCheckResult.Degraded(
                "This node keeps no entries for now, because it was slow or cut off. Check its processor, thread pool and network."),
            _ => blame is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(blame),
        };
    }
}
