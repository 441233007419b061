using Gossip.Paxos;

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

    /// <summary>The old machine's list still has only itself.</summary>
    public static Task PlayWithLateListAsync(Deployment cluster)
    {
        cluster.List.Lag = static _ => 30;
        return TryAsync(cluster, cluster[0]);
    }

    /// <summary>The directory moves while the other voters are down. Both copies are then equal, and the old machine wins. It is switched off again.</summary>
    public static async Task PlayWithoutMembersAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, new(3, Seeds: 0, Directories.All));
        await world.PassAsync(6);
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        await cluster.ScaleAsync(1);
        await world.PassAsync(5);

        await TryAsync(cluster, cluster[0]);

        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>
    /// Returns false if another event got in the way before the old machine was refused. Nothing tells that machine from a directory that has moved back.
    /// </summary>
    public static async Task<bool> TryAsync(Deployment cluster, Instance instance)
    {
        if (await TryMoveAsync(cluster, instance) is not { } old)
        {
            return false;
        }

        var moved = instance.Process;
        var hasTakenPart = moved.Node.RuntimeOrNull?.Claim is { IsHeld: true };
        var refusal = await BootAsync(cluster, old, Refusing);
        if (!hasTakenPart && moved.Node.FatalError is TableStoreException && moved.Disk!.Identity is { IsOutdated: true })
        {
            cluster.World.Causes.Add(KnownLimit.LoneCopyStopped);
        }

        if (refusal is not TableStoreException)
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

    /// <summary>Plays the event several times, because chance could pick the right copy once. The old machine may first boot alone.</summary>
    public static async Task PlayBootsTogetherAsync(Deployment cluster)
    {
        for (var left = 6; left > 0; left--)
        {
            if (!await TryBootTogetherAsync(cluster, cluster[2], loneBoots: left % 3))
            {
                throw new ViolationException("one-identity", "the old machine has not been marked");
            }

            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>The only node has lost its table, but its lock store takes writes. The cluster needs a person afterwards.</summary>
    public static async Task PlayWithoutTableAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Pods.Of(1) with { Directories = Directories.All });
        var only = cluster[0];
        await world.PassAsync(10);
        await DamageTablesAsync(cluster);
        await KeepMovingAsync(cluster, only);
    }

    /// <summary>Three voters have lost their table. The moved directory votes for the lock store, but is no majority by itself.</summary>
    public static async Task PlayWithOnlyLockStoreAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Pods.Of(3) with { Directories = Directories.All });
        await world.PassAsync(10);
        await DamageTablesAsync(cluster);
        await KeepMovingAsync(cluster, cluster[2]);
    }

    /// <summary>All nodes have empty directories, and wait for a table. The old machine gets no mark, because a node without data waits.</summary>
    public static async Task PlayWithoutDataAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Pods.Of(2) with { Directories = Directories.All });
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: true);
        for (var left = 6; left > 0; left--)
        {
            await world.PassAsync(5);
            await TryBootTogetherAsync(cluster, cluster[0], loneBoots: left % 4);
        }

        // After a rollback, 0.9 would let this count beat a copy with data.
        if (ReplicaMetadata.Load(cluster[0].Disk!.Folder) is not { ActiveOpening: 1 })
        {
            throw new ViolationException("one-identity", "the starts of an empty directory count as those of a voter");
        }
    }

    /// <summary>After a power cut, the old and the new machine meet before they meet a member. Returns whether the old directory is marked then.</summary>
    public static async Task<bool> TryBootTogetherAsync(Deployment cluster, Instance instance, int loneBoots = 0)
    {
        if (await TryMoveAsync(cluster, instance) is not { } old)
        {
            return false;
        }

        await Task.WhenAll(cluster.Wanted.Select(cluster.CrashAsync));
        for (var left = loneBoots; left > 0; left--)
        {
            await BootAsync(cluster, old, seconds: 8);
        }

        await cluster.StartAsync(instance);
        await cluster.World.PassAsync(cluster.World.Between(0.001, 1));
        var newer = instance.Process;
        if (IsAlone() && old.Disk!.Identity?.ReplicaId == instance.Disk!.Identity?.ReplicaId)
        {
            cluster.FurtherSeeds.Add(newer.Machine);
            var older = cluster.StartTwin(old);
            cluster.FurtherSeeds.Remove(newer.Machine);
            await cluster.World.UntilAsync(Refusing, () => older.Ended.IsCompleted || !IsAlone());
            await cluster.CrashAsync(old);
        }

        if (instance.Disk!.Identity is { IsOutdated: true })
        {
            throw new ViolationException("one-identity", $"{instance} has the newer copy, and has yielded to {old}");
        }

        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        return old.Disk!.Identity is { IsOutdated: true };

        bool IsAlone() =>
            newer is { IsEnding: false, Time.IsPaused: false } && cluster.Instances.TrueForAll(other => other == instance || other.Process.IsEnding);
    }

    private static async Task DamageTablesAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Wanted.Select(cluster.CrashAsync));
        foreach (var instance in cluster.Wanted)
        {
            _ = instance.Disk!.DamageLog(SearchOption.TopDirectoryOnly) ?? throw new InvalidOperationException("The table has no log.");
            cluster.Registers.OnDamaged(instance.Disk, isTable: true);
        }

        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
    }

    private static async Task KeepMovingAsync(Deployment cluster, Instance instance)
    {
        for (var left = 6; left > 0; left--)
        {
            await cluster.World.PassAsync(5);
            if (!await TryBootTogetherAsync(cluster, instance))
            {
                throw new ViolationException("one-identity", "the old machine has not been marked");
            }
        }
    }

    /// <summary>Returns the old machine once the new one has run, or null if another event got in the way.</summary>
    private static async Task<Instance?> TryMoveAsync(Deployment cluster, Instance instance)
    {
        if (instance.Disk is null || cluster.IsSeed(instance) || !Copies.IsAliveForAll(cluster, instance))
        {
            return null;
        }

        await cluster.StopAsync(instance);
        if (!instance.Process.Ended.IsCompleted)
        {
            return null;
        }

        var old = cluster.MoveDirectory(instance);
        await cluster.StartAsync(instance);
        await cluster.World.PassAsync(10);
        return Copies.IsAliveForAll(cluster, instance) ? old : null;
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
