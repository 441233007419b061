using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>All voters are on one storage system, whose flushes take seconds for a while.</summary>
internal static class SlowDisks
{
    private const int FlushIsSlow = 117;

    public static async Task PlayAsync(Deployment cluster)
    {
        cluster.Wanted.ForEach(static voter => voter.Disk!.FlushTime = TimeSpan.FromSeconds(3));
        await cluster.World.PassAsync(10);
        foreach (var voter in cluster.Wanted)
        {
            var health = await voter.Process.CheckHealthAsync();
            var activity = await cluster[0].Node.GetActivityAsync(voter.Node.Id);
            Demand(health.Status == HealthStatus.Degraded && health.Description!.Contains("faster disk", StringComparison.Ordinal), $"{voter} says: {health.Description}");
            Demand(voter.Process.Logged.Count(static id => id == FlushIsSlow) is 1 or 2, $"{voter} has not warned once for each store");
            Demand(activity?.SlowFlush >= TimeSpan.FromSeconds(1), $"{voter} reports the flush {activity?.SlowFlush}");
        }

        cluster.Wanted.ForEach(static voter => voter.Disk!.FlushTime = TimeSpan.Zero);
        await cluster.World.PassAsync(30);
        var later = await cluster[0].Process.CheckHealthAsync();
        Demand(later.Status == HealthStatus.Healthy, $"{cluster[0]} still says: {later.Description}");
    }

    private static void Demand(bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException("advice", fault);
        }
    }
}
