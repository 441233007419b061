namespace Gossip.World;

/// <summary>What happens in the first moments after an outage.</summary>
internal static class ReturningLinks
{
    /// <summary>A heartbeat, and a read's second attempt.</summary>
    private const double AllowedLagSeconds = 0.5;

    /// <summary>Reads complete as soon as a write does. The write shows when a connection works again, which depends on TCP's own timers.</summary>
    public static async Task ReadAsync(NodeWorld world)
    {
        world.Network.BacksOff = true;
        var cluster = await StartAsync(world);
        var follower = cluster.Voters[1];
        foreach (var seconds in new[] { 2.3, 2.4, 2.5, 2.6, 2.7, 2.8 })
        {
            await world.PassAsync(15);
            cluster.Voters.Where(voter => voter != follower).ToList().ForEach(voter => Cut(world, follower, voter));
            world.Time.After(TimeSpan.FromSeconds(seconds), world.Network.Heal);

            var times = await Task.WhenAll(
                MeasureAsync(world, cluster.WriteAsync(follower, size: 100)),
                MeasureAsync(world, follower.Node.Store.GetAsync("anything")),
                MeasureAsync(world, follower.Node.Table.ReadAllAsync()));

            if (times.Max() > times[0] + AllowedLagSeconds)
            {
                throw new ViolationException("delay", $"after an outage of {seconds} s, a write took {times[0]:F2} s, and a read {times.Max():F2} s");
            }
        }
    }

    /// <summary>
    /// A follower asks another voter who the coordinator is. An outage of all links delays that change until the voter has seen no round for seconds.
    /// </summary>
    public static async Task DelayChangeAsync(NodeWorld world)
    {
        var cluster = await StartAsync(world);
        var coordinator = cluster.Coordinator;
        var asking = cluster.Voters[1];
        var asked = cluster.Voters[2];
        var rounds = cluster.FloodAsync("a write", callers: 1, seconds: 5, () => Task.WhenAll(cluster.WriteAsync(asked, size: 100), world.PassAsync(0.05)));
        Cut(world, asking, coordinator);
        var write = cluster.WriteAsync(asking, size: 100);
        await world.PassAsync(1.15);

        Cut(world, asked, coordinator);
        Cut(world, asked, asking);
        await world.PassAsync(2.5);
        world.Network.Heal(asked.Machine, asking.Machine);
        world.Network.Heal(asking.Machine, asked.Machine);
        await world.PassAsync(0.3);
        world.Network.Heal();
        await Task.WhenAll(rounds, write);

        if (cluster.Coordinator != coordinator)
        {
            throw new ViolationException("coordinator-stays", $"{cluster.Coordinator} has replaced the working {coordinator} after an outage");
        }
    }

    /// <summary>No outage lasts half a lease, but TCP does not retransmit between them.</summary>
    public static async Task RepeatOutageAsync(NodeWorld world)
    {
        world.Network.BacksOff = true;
        var cluster = await StartAsync(world);
        var paths = new RenewalPaths(world, cluster);
        var voters = cluster.Voters;
        for (var outage = 0; outage < 4; outage++)
        {
            Cut(world, voters[1], voters[0]);
            Cut(world, voters[1], voters[2]);
            await world.PassAsync(4);
            world.Network.Heal();
            await world.PassAsync(0.05);
        }

        paths.DemandLocks(cluster.Members);
    }

    private static async Task<NetworkCluster> StartAsync(NodeWorld world)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 1000);
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(count: 3);
        return cluster;
    }

    private static void Cut(NodeWorld world, NodeProcess one, NodeProcess other)
    {
        world.Network.Cut(one.Machine, other.Machine);
        world.Network.Cut(other.Machine, one.Machine);
    }

    private static async Task<double> MeasureAsync(NodeWorld world, Task call)
    {
        var began = world.Time.Now;
        await call;
        return (world.Time.Now - began).TotalSeconds;
    }
}
