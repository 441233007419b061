namespace Gossip.World;

/// <summary>A new voter of the table crashes before it gets its seat in the lock store. The store must work without it, and seat it when it returns.</summary>
internal static class BriefVoters
{
    public static Layout Two { get; } = new(2, Seeds: 2, Directories.All);

    public static Layout Four { get; } = new(4, Seeds: 3, Directories.All);

    /// <summary>The table grows to three voters while one of the two still opens its copy of the lock store.</summary>
    public static async Task GrowAsync(Deployment cluster)
    {
        await RestartSlowlyAsync(cluster, cluster[0], seconds: 25);

        var third = cluster.Add();
        await CrashOnceSeatedAsync(cluster, third);

        await ReturnAsync(cluster, third);
    }

    /// <summary>A spare node replaces a failed voter of the table while it still opens its own files of the lock store.</summary>
    public static async Task ReplaceAsync(Deployment cluster)
    {
        var spare = cluster.Instances.Single(static one => !VotesOnTable(one));
        var lost = cluster.Instances.Last(VotesOnTable);
        cluster.IsIdle = true;
        await RestartSlowlyAsync(cluster, spare, seconds: 100);
        lost.IsWanted = false;
        await cluster.CrashAsync(lost);
        await CrashOnceSeatedAsync(cluster, spare);
        await ReturnAsync(cluster, spare);
    }

    private static bool VotesOnTable(Instance instance) => instance.Process.IsRunning && instance.Node.TableOrNull!.Agreement.Engine.IsVoter;

    private static async Task RestartSlowlyAsync(Deployment cluster, Instance instance, double seconds)
    {
        await cluster.CrashAsync(instance);
        instance.Disk!.OpeningTime = TimeSpan.FromSeconds(seconds);
        await cluster.StartAsync(instance);
    }

    private static async Task CrashOnceSeatedAsync(Deployment cluster, Instance instance)
    {
        if (!await cluster.World.UntilAsync(80, () => VotesOnTable(instance)))
        {
            throw new ViolationException("progress", $"{instance} does not become a voter of the table");
        }

        await cluster.World.PassAsync(1);
        instance.IsWanted = false;
        await cluster.CrashAsync(instance);
        await cluster.World.PassAsync(90); // longer than a voter with a data directory may be missing
        await Recovery.DemandWorkingAsync(cluster);
    }

    private static Task ReturnAsync(Deployment cluster, Instance instance)
    {
        instance.IsWanted = true;
        instance.Disk!.OpeningTime = TimeSpan.Zero;
        return cluster.StartAsync(instance);
    }
}
