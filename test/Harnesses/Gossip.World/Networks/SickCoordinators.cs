namespace Gossip.World;

/// <summary>The patience with a late coordinator must not cost the healthy nodes their speed or their locks.</summary>
internal static class SickCoordinators
{
    public static async Task SlowDownAsync(NodeWorld world, LinkQuality link, int size)
    {
        var cluster = await StartAsync(world, members: 3, leaseSeconds: 10);
        var slow = cluster.Coordinator;
        var writer = cluster.Members.First(member => member != slow);
        world.Network.OwnLinks[slow.Machine] = link;
        await cluster.FloodAsync("a write", callers: 1, seconds: 5, async () =>
        {
            await cluster.WriteAsync(writer, size);
            await world.PassAsync(0.4);
        });

        await DemandWriteWithinAsync(world, cluster, writer, size, seconds: 0.1);
    }

    /// <summary>Large rounds make the coordinator look slow, while the first candidate for its place falls behind on a narrower link.</summary>
    public static async Task OutrunVoterAsync(NodeWorld world, int mbit, int laggingMbit)
    {
        var cluster = await StartAsync(world, members: 3, leaseSeconds: 10);
        cluster.StartSmallCalls();
        var writer = cluster.Coordinator;
        var lagging = cluster.Members.Where(member => member != writer).MinBy(static member => member.Node.Id)!;
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, mbit);
        world.Network.OwnLinks[lagging.Machine] = new LinkQuality(RoundTripMs: 2, laggingMbit);

        await cluster.FloodAsync("a write", callers: 200, seconds: 6, () => cluster.WriteAsync(writer, size: 2000));

        if (cluster.Coordinator == lagging)
        {
            throw new ViolationException("delay", $"{lagging} has the narrowest link, and has become the coordinator");
        }
    }

    public static async Task VanishAsync(NodeWorld world, int voters)
    {
        var cluster = await StartAsync(world, members: voters == 1 ? 3 : 9, leaseSeconds: 2);
        cluster.LoseVoters(voters);

        await DemandWriteWithinAsync(world, cluster, cluster.Members[0], size: 100, seconds: voters);
        await cluster.FloodAsync("a wait", callers: 1, seconds: 5, () => world.PassAsync(0.1));
    }

    /// <summary>Each connection that a pause adds to a client is multiplied by thousands of clients.</summary>
    public static async Task PauseBesideClientAsync(NodeWorld world)
    {
        var cluster = await StartAsync(world, members: 3, leaseSeconds: 10);
        var client = cluster.AddClient(machine: 9);
        await cluster.FloodAsync("a write and a read", callers: 1, seconds: 3, WorkAsync);
        var before = CountConnections();

        var paused = cluster.Coordinator;
        paused.Time.Pause();
        world.Time.After(TimeSpan.FromSeconds(1.5), paused.Time.Resume);
        await cluster.FloodAsync("a write and a read", callers: 1, seconds: 8, WorkAsync);

        if (CountConnections() > before)
        {
            throw new ViolationException("connections", $"a client has {CountConnections()} connections after a pause, and had {before}");
        }

        int CountConnections() => world.Network.LinesOf(client.Machine).Count(static line => !line.Near.IsClosed);

        async Task WorkAsync()
        {
            await client.Node.Store.GetAsync("anything");
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async number =>
            {
                await world.PassAsync(number * 0.1);
                await cluster.WriteAsync(client, size: 100);
            }));
        }
    }

    private static async Task<NetworkCluster> StartAsync(NodeWorld world, int members, int leaseSeconds)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 1, Mbit: 1000);
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(members, leaseSeconds);
        await world.PassAsync(world.Between(3, 4));
        return cluster;
    }

    private static async Task DemandWriteWithinAsync(NodeWorld world, NetworkCluster cluster, NodeProcess writer, int size, double seconds)
    {
        var began = world.Time.Now;
        await cluster.WriteAsync(writer, size);
        var taken = (world.Time.Now - began).TotalSeconds;
        if (taken > seconds)
        {
            throw new ViolationException("delay", $"a write of the healthy {writer} takes {taken:F2} s");
        }
    }
}
