namespace Gossip.World;

/// <summary>All that can happen to a deployment in a random scenario: what operators and platforms do, and faults.</summary>
internal sealed class Events(NodeWorld world, Deployment cluster)
{
    /// <summary>Often the first instance, because it is a seed.</summary>
    private Instance Any => cluster.Wanted is { Count: > 0 } wanted && world.Random.Next(5) >= 2 ? world.Pick(wanted) : cluster[0];

    private List<Instance> Some => [.. Shuffled.Take(1 + world.Random.Next(Math.Max(1, cluster.Wanted.Count)))];

    private IEnumerable<Instance> Shuffled => cluster.Wanted.OrderBy(_ => world.Random.NextUInt64());

    private double AnyTime => world.Between(0, world.Pick(0.5, 3, 15, 15, 30, 80));

    private bool Maybe => world.Pick(true, false);

    public Task PlayOneAsync() => world.Pick<Func<Task>>(
        () => RestartAsync(Any, isClean: true, isReplaced: false),
        () => RestartAsync(Any, isClean: false, isReplaced: false),
        () => RestartAsync(Any, isClean: Maybe, isReplaced: true),
        () => cluster.CrashAndStartAsync(Some, isReplaced: true),
        () => cluster.CrashAndStartAsync(Some, isReplaced: Maybe),
        () => CrashLoopAsync(Any),
        BlackOutAsync,
        () => Task.WhenAll(Some.Select(UnmountAsync)),
        () => cluster.RollAsync(surges: Maybe),
        StickRolloutAsync,
        ScaleAsync,
        DeleteByForceAsync,
        () => DamageLogAsync(Any),
        () => SkewClockAsync(Any),
        () => cluster.Faults.PauseAsync(Any.Process, world.Pick(AnyTime, 40)),
        () => cluster.Faults.SlowHandlersAsync(world.Between(0.1, 8), world.Between(1, 10)),
        () => CutAsync(isOneLink: true),
        () => CutAsync(isOneLink: false),
        LoseRoutesAsync,
        () => Copies.CopyAmidEventsAsync(cluster, Any),
        () => MovedDirectories.TryAsync(cluster, Any),
        () => MovedDirectories.TryBootTogetherAsync(cluster, Any),
        () => SharedVolumes.TryReattachAsync(cluster, Any),
        () => Task.WhenAll(Firewalls.RejectAsync(cluster, Some), cluster.CrashAndStartAsync(cluster.Wanted.FindAll(_ => Maybe), isReplaced: Maybe)))();

    private async Task RestartAsync(Instance instance, bool isClean, bool isReplaced, double? seconds = null)
    {
        await EndAsync(instance, isClean);
        if (isReplaced)
        {
            cluster.Replace(instance);
        }

        await world.PassAsync(seconds ?? AnyTime);
        instance.Disk?.OpeningTime = TimeSpan.FromSeconds(world.Pick(0, 2, 25));
        await cluster.StartAsync(instance);
    }

    private async Task CrashLoopAsync(Instance instance)
    {
        for (var left = 3 + world.Random.Next(3); left > 0; left--)
        {
            await RestartAsync(instance, isClean: false, isReplaced: false, world.Between(0, 2));
            await world.PassAsync(world.Between(0, 3));
        }
    }

    /// <summary>All instances crash. Sometimes most of them lose their disks.</summary>
    private Task BlackOutAsync()
    {
        var (losesDisks, survivor) = (Maybe, Any);
        return Task.WhenAll(cluster.Wanted.Select(instance => RestartAsync(instance, isClean: false, losesDisks && instance != survivor, world.Between(0, 2))));
    }

    /// <summary>An instance restarts without its volume, and later with it.</summary>
    private async Task UnmountAsync(Instance instance)
    {
        await EndAsync(instance, isClean: Maybe);
        if (instance is { Process.Ended.IsCompleted: true, Disk: { } volume })
        {
            world.Note($"the volume of {instance} is not mounted");
            var empty = world.CreateDisk();
            instance.Disk = empty;
            await cluster.StartAsync(instance);
            await world.PassAsync(AnyTime);
            await EndAsync(instance, isClean: Maybe);
            if (instance.Process.Ended.IsCompleted && instance.Disk == empty)
            {
                world.Note($"the volume of {instance} returns");
                instance.Disk = volume;
            }
        }

        await cluster.StartAsync(instance);
    }

    private Task EndAsync(Instance instance, bool isClean) => isClean ? cluster.StopAsync(instance) : cluster.CrashAsync(instance);

    /// <summary>The rollout stays stuck, and does no harm until something else happens.</summary>
    private Task StickRolloutAsync()
    {
        cluster.AddStuckPod();
        return PlayOneAsync();
    }

    private async Task ScaleAsync()
    {
        await cluster.ScaleAsync(world.Pick(0, 1, 2));
        await world.PassAsync(AnyTime);
        await cluster.ScaleAsync(world.Pick(1, 2, 3, 5, cluster.Layout.Nodes, cluster.Layout.Nodes));
    }

    /// <summary>The deleted instances run on for a while. Sometimes they are cut off.</summary>
    private async Task DeleteByForceAsync()
    {
        var (deleted, seconds) = (Some.FindAll(instance => !cluster.IsSeed(instance)), AnyTime);
        var (isCut, areAll) = (deleted.Count > 0 && Maybe, deleted.Count == cluster.Wanted.Count);
        deleted.ForEach(cluster.DeleteByForce);
        cluster.Stranded.UnionWith(deleted.Where(_ => isCut || (areAll && cluster.List.IsBad)).Select(static instance => instance.Process));
        await (isCut ? cluster.CutOffAsync(deleted, seconds) : world.PassAsync(seconds));
        await Task.WhenAll(deleted.Select(cluster.CrashAsync));
    }

    private async Task DamageLogAsync(Instance instance)
    {
        await cluster.CrashAsync(instance);
        if (instance is { Process.Ended.IsCompleted: true, Disk: { } disk } && disk.DamageLog() is { } store)
        {
            world.Note($"a log of {instance} is damaged");
            cluster.Registers.OnDamaged(disk, isTable: store == disk.Folder);
        }

        await cluster.StartAsync(instance);
    }

    /// <summary>The wall clock of a machine jumps, and stays wrong during the next event.</summary>
    private Task SkewClockAsync(Instance instance)
    {
        world.ClockSkews[instance.Machine] = TimeSpan.FromSeconds(world.Pick(-1, 1) * world.Pick(2, 40, 3600));
        world.Note($"the clock of {instance} is off by {world.ClockSkews[instance.Machine]}");
        return PlayOneAsync();
    }

    private async Task LoseRoutesAsync()
    {
        world.Note("dials get \"no route to host\"");
        world.Network.ReportsNoRoute = true;
        await CutAsync(isOneLink: false);
        world.Network.ReportsNoRoute = false;
    }

    private Task CutAsync(bool isOneLink)
    {
        int[] machines = [.. Shuffled.Select(static instance => instance.Machine).Take(isOneLink ? 2 : int.MaxValue)];
        var (split, seconds) = (1 + world.Random.Next(Math.Max(1, machines.Length - 1)), world.Pick(AnyTime, AnyTime, 50));
        return machines.Length < 2
            ? Task.CompletedTask
            : cluster.Faults.CutAsync(machines[..split], machines[split..], seconds, world.Pick(true, false, false));
    }
}
