namespace Gossip.World;

/// <summary>A directory moves to a new machine, and its old machine boots, again and again.</summary>
internal static class MovedDirectories
{
    /// <summary>The seconds within which the old machine must fail, if it reaches the new one.</summary>
    private const double Refusing = 3;

    public static async Task PlayAsync(Deployment cluster)
    {
        if (!await TryAsync(cluster, cluster[2]))
        {
            throw new ViolationException("one-identity", "the old machine has not been refused");
        }
    }

    /// <summary>
    /// Returns false if another event got in the way before the old machine was refused. Nothing tells that machine from a directory that has moved back.
    /// </summary>
    public static async Task<bool> TryAsync(Deployment cluster, Instance instance)
    {
        if (instance.Disk is null || cluster.IsSeed(instance) || !Copies.IsAliveForAll(cluster, instance))
        {
            return false;
        }

        await cluster.StopAsync(instance);
        if (!instance.Process.Ended.IsCompleted)
        {
            return false;
        }

        var old = cluster.MoveDirectory(instance);
        await cluster.StartAsync(instance);
        await cluster.World.PassAsync(10);
        if (!Copies.IsAliveForAll(cluster, instance) || await BootAsync(cluster, old, Refusing) is not TableStoreException)
        {
            return false;
        }

        for (var left = cluster.World.Random.Next(4); left > 0; left--)
        {
            await BootAsync(cluster, old, Refusing);
        }

        await ReturnFirstAsync(cluster, old, lagging: cluster.Wanted.Find(other => other != instance));
        return true;
    }

    /// <summary>One voter misses some writes, and then the power fails. That voter and the old machine return first, and would be a majority.</summary>
    private static async Task ReturnFirstAsync(Deployment cluster, Instance old, Instance? lagging)
    {
        if (lagging is null)
        {
            return;
        }

        await cluster.CrashAsync(lagging);
        await cluster.World.PassAsync(5);
        await Task.WhenAll(cluster.Wanted.Select(cluster.CrashAsync));
        await cluster.StartAsync(lagging);
        await BootAsync(cluster, old, seconds: 20);
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
    }

    /// <summary>Runs the old machine for some seconds. Returns why its start has failed, or null.</summary>
    private static async Task<GossipException?> BootAsync(Deployment cluster, Instance old, double seconds)
    {
        var process = cluster.StartTwin(old);
        await cluster.World.UntilAsync(seconds, () => process.Ended.IsCompleted);
        await cluster.CrashAsync(old);
        return process.Refusal;
    }
}
