namespace Gossip.World;

/// <summary>One seed: a random cluster, a few <see cref="Events"/>, and then a calm.</summary>
internal static class RandomDeployment
{
    private const int MostEvents = 4;

    private static readonly LinkQuality[] LossyLinks = [new(RoundTripMs: 2, Mbit: 1000, Loss: 0.05), new(RoundTripMs: 30, Mbit: 1000, Loss: 0.01)];

    /// <summary>Nodes with any seeds and directories. The events may overlap.</summary>
    public static async Task PlayAsync(NodeWorld world)
    {
        var nodes = world.Pick(1, 2, 2, 3, 3, 3, 3, 4, 4, 5, 6, 7);
        world.Network.Loss = world.Pick(0, 0, 0.01);
        var cluster = await StartAsync(world, new Layout(nodes, Math.Min(nodes, world.Pick(0, 1, 3)), world.Pick(Enum.GetValues<Directories>())));
        if (world.Random.Next(3) == 0)
        {
            cluster.StartClient();
        }

        await world.PassAsync(world.Pick(0, 6, 6));
        await PlayEventsAsync(cluster);
    }

    /// <summary>The same events, on a cluster that follows production.md or the sample's StatefulSet. Some have zones, or <c>MinVoters</c>.</summary>
    public static async Task PlayChecklistAsync(NodeWorld world)
    {
        var nodes = world.Pick(3, 3, 3, 4, 5, 6);
        var layout = world.Pick(new(nodes, Seeds: 3), new(nodes, Seeds: 0), Pods.Of(nodes)) with
        {
            Directories = Directories.All,
            Zones = world.Pick("", "", "abc", "aabbc", "abcdef"),
            MinVoters = world.Pick(1, 1, 3),
        };
        layout = layout with { Crowd = layout is { Seeds: > 0, Zones: "" } ? world.Pick(1, 2, 3) : 1 };
        var cluster = await Deployment.StartAsync(world, layout);
        world.Result = $"MinVoters {layout.MinVoters};";
        await PlayEventsAsync(cluster);
        await Zones.DemandSpreadAsync(cluster);
    }

    /// <summary>Pods with a bad list of all nodes. They never have two tables, and without directories they heal without a person.</summary>
    public static async Task PlayPodsAsync(NodeWorld world)
    {
        var directories = world.Random.Next(5) == 0 ? Directories.All : Directories.None;
        var cluster = await StartAsync(world, Pods.Of(world.Pick(1, 2, 3, 3, 3, 4, 5, 7)) with { Directories = directories });
        var (lag, failures) = (world.Pick(0, 5, 30), world.Pick(0, 0, 0.1, 1));
        world.Note($"the list is up to {lag} s late, and fails with a chance of {failures}");
        cluster.List.IsBad = lag > 0 || failures > 0;
        cluster.List.Lag = world.Pick<Func<int, double>>(_ => lag, machine => machine % 2 * lag, _ => world.Between(0, lag));
        cluster.List.Distort = (machine, listed) => world.Between(0, 1) >= failures ? listed : machine % 2 == 0 ? [] : throw new IOException("no answer");
        if (world.Random.Next(4) == 0)
        {
            cluster.AddStuckPod();
        }

        world.Watch(Pods.WatchAsync(cluster, TimeSpan.SecondsPerDay));
        for (var left = 1 + world.Random.Next(3); left > 0; left--)
        {
            await new Events(world, cluster).PlayOneAsync();
            await world.PassAsync(world.Between(1, 30));
        }

        cluster.List.Distort = static (_, listed) => listed;
        var mustHeal = directories == Directories.None && !cluster.Registers.HasBlindFounder;
        await (mustHeal ? Recovery.DemandWorkingAsync(cluster) : Recovery.DemandWorkingOrAdviceAsync(cluster));
    }

    private static async Task PlayEventsAsync(Deployment cluster)
    {
        var world = cluster.World;
        await Task.WhenAll(Enumerable.Range(0, 1 + world.Random.Next(MostEvents)).Select(async index =>
        {
            await world.PassAsync(index == 0 ? 0 : world.Between(0, 12));
            await new Events(world, cluster).PlayOneAsync();
        }).ToList());
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>Some clusters have lossy links.</summary>
    private static async Task<Deployment> StartAsync(NodeWorld world, Layout layout)
    {
        if (world.Random.Next(6) == 0)
        {
            world.Network.Quality = world.Pick(LossyLinks);
            world.Note($"the network has {world.Network.Quality}");
            world.Result = "lossy links;";
        }

        return await Deployment.StartAsync(world, layout);
    }
}
