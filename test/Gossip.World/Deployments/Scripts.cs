namespace Gossip.World;

/// <summary>Stories that once went wrong. Unlike a seed, a script stays the same story when the code changes.</summary>
internal static class Scripts
{
    public static SortedDictionary<string, Func<NodeWorld, Task>> All { get; } = new(StringComparer.Ordinal)
    {
        ["seed-restart"] = On(new(3, Seeds: 1), static cluster => RestartSeedAsync(cluster, seconds: 8)),
        ["seed-with-new-disk"] = On(new(3, Seeds: 1, Directories.All), static cluster => RestartSeedAsync(cluster, seconds: 300)),
        ["succession-beside-slow-store"] = On(new(3, Seeds: 3, Directories.All), SucceedBesideSlowStoreAsync),
        ["cut-link"] = On(new(3, Seeds: 3), static cluster => cluster.Faults.CutAsync([1], [2], 30)),
        ["cut-link-one-way"] = On(new(3, Seeds: 3), static cluster => cluster.Faults.CutAsync([1], [2], 30, isOneWay: true)),
    };

    /// <summary>Plays a story on a settled cluster, which must work afterwards without a person.</summary>
    private static Func<NodeWorld, Task> On(Layout layout, Func<Deployment, Task> story) => async world =>
    {
        var cluster = await Deployment.StartAsync(world, layout);
        await world.PassAsync(6);
        await story(cluster);
        await Recovery.DemandWorkingAsync(cluster);
    };

    private static async Task RestartSeedAsync(Deployment cluster, double seconds)
    {
        await cluster.StopAsync(cluster[0]);
        cluster.Replace(cluster[0]);
        cluster.IsIdle = true;
        await cluster.World.PassAsync(seconds);
        await cluster.StartAsync(cluster[0]);
    }

    private static async Task SucceedBesideSlowStoreAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        cluster.Replace(cluster[0]);
        cluster.Replace(cluster[1]);
        cluster[2].Disk!.OpeningTime = TimeSpan.FromSeconds(40);
        await cluster.ScaleAsync(3);
        await cluster.World.PassAsync(40);
    }
}
