using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>One voter's link is too slow for the writes. All nodes say so until it has caught up, which needs no further write.</summary>
internal static class LaggingVoter
{
    public static async Task PlayAsync(NodeWorld world)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 1000);
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(count: 3);
        var (writer, slow) = (cluster.Coordinator, cluster.Voters.First(voter => voter != cluster.Coordinator));
        await WriteAsync(seconds: 15);
        await DemandAsync(HealthStatus.Healthy, machinesThatMayFail: 1);

        world.Network.OwnLinks[slow.Machine] = new LinkQuality(RoundTripMs: 2, Mbit: 1);
        await WriteAsync(seconds: 30);
        await DemandAsync(HealthStatus.Degraded, machinesThatMayFail: 0);
        var lagging = (await writer.Node.GetTableStatusAsync()).Coordination!.Voters.Single(static voter => voter.MissingChanges > 0);
        if (lagging.Node != slow.Node.Id || lagging.BehindFor < TimeSpan.FromSeconds(10) || lagging.MissingChanges < 50)
        {
            throw new ViolationException("current", $"the status does not show how far {slow} is behind: {lagging}");
        }

        world.Network.OwnLinks.Clear();
        await world.PassAsync(60);
        await DemandAsync(HealthStatus.Healthy, machinesThatMayFail: 1);

        async Task WriteAsync(int seconds)
        {
            for (var end = world.Time.Now + TimeSpan.FromSeconds(seconds); world.Time.Now < end; await world.PassAsync(0.1))
            {
                await cluster.WriteAsync(writer, size: 60_000);
            }
        }

        async Task DemandAsync(HealthStatus expected, int machinesThatMayFail)
        {
            foreach (var member in cluster.Members.Where(member => member != slow))
            {
                var health = await member.CheckHealthAsync();
                var machines = (await member.Node.GetTableStatusAsync()).Coordination!.MachinesThatMayFail;
                if (health.Status != expected || machines != machinesThatMayFail)
                {
                    throw new ViolationException("current", $"{member} is {health.Status}, and {machines} machines may fail: {health.Description}");
                }
            }
        }
    }
}
