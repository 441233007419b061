using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Nodes start on other directories, and get their own back. No disk is lost, so each acknowledged write is still on one.</summary>
/// <remarks>With <see cref="TableFounding.Never"/>, no read may lack a write. Otherwise a health check must warn if a write from before is missing.</remarks>
internal sealed class Mounts(NodeWorld world, Deployment cluster)
{
    private readonly Dictionary<Instance, SimulatedDisk> _otherDisks = cluster.Instances.ToDictionary(static one => one, _ => world.CreateDisk());
    private readonly List<string> _written = [];
    private int _lastKey;

    private bool Maybe => world.Pick(true, false);

    private bool IsStrict => cluster.Founding == TableFounding.Never;

    public static async Task PlayAsync(NodeWorld world, TableFounding founding)
    {
        var cluster = await StartAsync(world, founding);
        await new Mounts(world, cluster).PlayAsync();
        if (founding == TableFounding.Never && world.Excuses.Count > 0)
        {
            throw new ViolationException("writes-stay", $"the run needs an excuse: {world.Excuses.First()}");
        }
    }

    /// <summary>Starts a cluster with directories, and rolls the setting out.</summary>
    public static async Task<Deployment> StartAsync(NodeWorld world, TableFounding founding)
    {
        var nodes = world.Pick(1, 2, 3, 3, 3, 3, 4, 4, 5);
        var seeded = new Layout(nodes, Math.Min(nodes, 3));
        var layout = world.Pick(seeded, seeded, seeded with { Seeds = 1 }, seeded with { Seeds = 0 }, Pods.Of(nodes) with { IsNumbered = true });
        var cluster = await Deployment.StartAsync(world, layout with { Directories = Directories.All });
        cluster.Founding = founding;
        await cluster.RollAsync(surges: false);
        await Recovery.DemandWorkingAsync(cluster);
        return cluster;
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

        List<string> before = [.. _written];
        var struck = cluster.Instances.OrderBy(_ => world.Random.NextUInt64()).Take(world.Pick(1, 2, 2, 3, 3, 5)).ToList();
        var unmountedAt = world.Time.Now;
        await SwapAsync(struck, isRolling: world.Random.Next(4) == 0);
        await world.PassAsync(world.Pick(3, 30, 30, 90));
        await DemandAllIfStrictAsync();
        await WriteAsync();
        cluster.Registers.OnVolumeReturned(unmountedAt);
        await SwapAsync(struck, isRolling: Maybe);
        var problem = await Recovery.WaitAsync(cluster);
        if (problem is not null && IsStrict)
        {
            world.Result = "the other directories had the votes; ";
            await DemandAllIfStrictAsync();
            await SwapAsync(struck, isRolling: false);
            await Recovery.DemandWorkingAsync(cluster);
            await SwapAsync(struck, isRolling: true);
            await Recovery.DemandWorkingAsync(cluster);
            problem = null;
        }

        await world.PassAsync(20);
        await DemandAllIfStrictAsync();
        await JudgeAsync(before, isDown: problem is not null);
    }

    private async Task JudgeAsync(List<string> before, bool isDown)
    {
        var missing = await FindMissingAsync();
        var healths = await Task.WhenAll(cluster.Instances.Select(static one => one.Process.CheckHealthAsync()));
        var isSilent = healths.All(static health => health.Status == HealthStatus.Healthy);
        var lacks = missing.Overlaps(before) ? "lacks earlier writes" : missing.Count > 0 ? "lacks writes made meanwhile" : "lacks nothing";
        world.Result += $"{lacks}, {(isDown ? "needs a person" : isSilent ? "Healthy" : "warns")}.";
        if (isSilent && missing.Overlaps(before))
        {
            throw new ViolationException("disks-count", "all disks are back and all nodes are Healthy, but earlier writes are missing");
        }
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

    private async Task DemandAllIfStrictAsync()
    {
        if (IsStrict && await FindMissingAsync() is { Count: > 0 } missing)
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
