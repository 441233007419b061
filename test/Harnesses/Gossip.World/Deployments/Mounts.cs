
namespace Gossip.World;

/// <summary>Nodes start on other directories, and get their own back. No disk is lost, so each acknowledged write is still on one.</summary>
/// <remarks>No read may lack a write, and no run may need an excuse.</remarks>
internal sealed class Mounts(NodeWorld world, Deployment cluster)
{
    private readonly Dictionary<Instance, SimulatedDisk> _otherDisks = cluster.Instances.ToDictionary(static one => one, _ => world.CreateDisk());
    private readonly List<string> _written = [];
    private int _lastKey;

    private bool Maybe => world.Pick(true, false);

    public static async Task PlayAsync(NodeWorld world)
    {
        var cluster = await StartAsync(world);
        await new Mounts(world, cluster).PlayAsync();
        if (world.Excuses.Count > 0)
        {
            throw new ViolationException("writes-stay", $"the run needs an excuse: {world.Excuses.First()}");
        }
    }

    /// <summary>Starts a cluster with directories, and otherwise default settings.</summary>
    public static Task<Deployment> StartAsync(NodeWorld world)
    {
        var nodes = world.Pick(1, 2, 3, 3, 3, 3, 4, 4, 5);
        var seeded = new Layout(nodes, Math.Min(nodes, 3));
        var layout = world.Pick(seeded, seeded, seeded with { Seeds = 1 }, seeded with { Seeds = 0 }, Pods.Of(nodes) with { IsNumbered = true });
        return Deployment.StartAsync(world, layout with { Directories = Directories.All });
    }

    private async Task PlayAsync()
    {
        cluster.IsIdle = Maybe;
        if (world.Random.Next(4) == 0)
        {
            cluster.StartSite();
        }

        await world.PassAsync(6);
        await WriteAsync();
        if (world.Random.Next(3) == 0)
        {
            await cluster.CrashAsync(world.Pick(cluster.Instances));
            await WriteAsync();
        }

        var struck = cluster.Instances.OrderBy(_ => world.Random.NextUInt64()).Take(world.Pick(1, 2, 2, 3, 3, 5)).ToList();
        await SwapAsync(struck, isRolling: world.Random.Next(4) == 0);
        await world.PassAsync(world.Pick(3, 30, 30, 90));
        await DemandAllAsync();
        await WriteAsync();
        await SwapAsync(struck, isRolling: Maybe);
        if (await Recovery.WaitAsync(cluster) is not null)
        {
            world.Result = "the other directories had the votes; ";
            await DemandAllAsync();
            await SwapAsync(struck, isRolling: false);
            await Recovery.DemandWorkingAsync(cluster);
            await SwapAsync(struck, isRolling: true);
            await Recovery.DemandWorkingAsync(cluster);
        }

        await world.PassAsync(20);
        await DemandAllAsync();
    }

    private async Task SwapAsync(List<Instance> struck, bool isRolling)
    {
        foreach (var step in struck.Chunk(isRolling ? 1 : struck.Count))
        {
            List<Instance> ending = isRolling || Maybe ? [.. step] : cluster.Instances;
            var isClean = isRolling || Maybe;
            await Task.WhenAll(ending.Select(one => isClean ? cluster.StopAsync(one) : cluster.CrashAsync(one)));
            foreach (var instance in step)
            {
                world.Note($"{instance} gets its other directory");
                (instance.Disk, _otherDisks[instance]) = (_otherDisks[instance], instance.Disk!);
            }

            await Task.WhenAll(cluster.Instances.Select(async instance =>
            {
                await world.PassAsync(isRolling ? 0 : world.Pick(0, 0, 1, 25));
                await cluster.StartAsync(instance);
            }));
            await cluster.UntilReadyAsync(step[0]);
            await world.PassAsync(3);
        }
    }

    private async Task WriteAsync()
    {
        foreach (var instance in cluster.Instances.Where(static one => one.Process.IsRunning))
        {
            try
            {
                var key = $"kept/{++_lastKey}";
                await instance.Node.Store.IncrementAsync(key);
                _written.Add(key);
            }
            catch (GossipException)
            {
                // Only acknowledged writes count.
            }
        }
    }

    private async Task DemandAllAsync()
    {
        if (await FindMissingAsync() is { Count: > 0 } missing)
        {
            throw new ViolationException("writes-stay", $"a read lacks {missing.Count} of {_written.Count} writes");
        }
    }

    private async Task<HashSet<string>> FindMissingAsync()
    {
        HashSet<string> missing = [];
        foreach (var instance in cluster.Instances.Where(static one => one.Process.IsRunning))
        {
            try
            {
                missing.UnionWith(_written.Except((await instance.Node.Store.ListAsync("kept/")).Select(static entry => entry.Key)));
            }
            catch (GossipException)
            {
                // A node may refuse to answer.
            }
        }

        return missing;
    }
}
