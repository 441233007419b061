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
            Demand(
                health.Status == HealthStatus.Degraded && health.Description!.Contains("faster or less busy disk", StringComparison.Ordinal),
                $"{voter} says: {health.Description}");
            Demand(voter.Process.Logged.Count(static id => id == FlushIsSlow) is 1 or 2, $"{voter} has not warned once for each store");
            Demand(activity?.SlowFlush >= TimeSpan.FromSeconds(1), $"{voter} reports the flush {activity?.SlowFlush}");
            Demand(!activity!.IsSlowFlushSingle, $"{voter} reports a single slow flush");
        }

        cluster.Wanted.ForEach(static voter => voter.Disk!.FlushTime = TimeSpan.FromSeconds(6));
        Task write = cluster[0].Node.Store.SetAsync("slow", MessagePayload.FromText("a"));
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Demand(
            write.Exception?.Message.Contains("faster or less busy disk", StringComparison.Ordinal) == true,
            $"a failed write says: {write.Exception?.Message}");

        cluster.Wanted.ForEach(static voter => voter.Disk!.FlushTime = TimeSpan.Zero);
        await cluster.World.PassAsync(30);
        var later = await cluster[0].Process.CheckHealthAsync();
        Demand(later.Status == HealthStatus.Healthy, $"{cluster[0]} still says: {later.Description}");
    }

    public static async Task PauseDuringFlushAsync(Deployment cluster)
    {
        var voter = cluster[0];
        voter.Disk!.FlushTime = TimeSpan.FromSeconds(0.2);
        await cluster.World.UntilAsync(10, () => voter.Disk.IsWriting);
        await cluster.Faults.PauseAsync(voter.Process, 1.5);
        await cluster.World.PassAsync(2);

        var activity = await voter.Node.GetActivityAsync(voter.Node.Id);
        Demand(activity is { SlowFlush: not null, IsSlowFlushSingle: true }, $"{voter} does not report a single slow flush");
    }

    private static void Demand(bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException("advice", fault);
        }
    }
}
