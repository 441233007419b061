namespace Gossip.World;

/// <summary>One seed: a random cluster, a few events that may overlap, and then a calm.</summary>
internal sealed class RandomDeployment(NodeWorld world, Deployment cluster)
{
    private const int MostEvents = 4;

    /// <summary>Often the first instance, because it is a seed.</summary>
    private Instance Any => cluster.Wanted is { Count: > 0 } wanted && world.Random.Next(5) >= 2 ? world.Pick(wanted) : cluster[0];

    private double AnyTime => world.Between(0, world.Pick(0.5, 3, 15, 15, 30, 80));

    public static async Task PlayAsync(NodeWorld world)
    {
        var nodes = world.Pick(1, 2, 2, 3, 3, 3, 3, 4, 4, 5, 6, 7);
        world.Network.Loss = world.Pick(0, 0, 0.01);
        var cluster = await Deployment.StartAsync(world, new Layout(nodes, Math.Min(nodes, world.Pick(0, 1, 3)), world.Pick(Enum.GetValues<Directories>())));
        if (world.Random.Next(3) == 0)
        {
            cluster.StartClient();
        }

        await world.PassAsync(world.Pick(0, 6, 6));
        var run = new RandomDeployment(world, cluster);
        await Task.WhenAll(Enumerable.Range(0, 1 + world.Random.Next(MostEvents)).Select(run.HappenAsync).ToList());
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    private async Task HappenAsync(int index)
    {
        await world.PassAsync(index == 0 ? 0 : world.Between(0, 12));
        await world.Pick<Func<Task>>(
            () => RestartAsync(Any, isClean: true, isReplaced: false),
            () => RestartAsync(Any, isClean: false, isReplaced: false),
            () => RestartAsync(Any, isClean: world.Pick(true, false), isReplaced: true),
            () => cluster.RollAsync(surges: world.Pick(true, false)),
            () => CrashLoopAsync(Any),
            ScaleAsync,
            BlackOutAsync,
            () => cluster.Faults.PauseAsync(Any.Process, AnyTime),
            () => cluster.Faults.SlowHandlersAsync(world.Between(0.1, 8), world.Between(1, 10)),
            () => CutAsync(isOneLink: true),
            () => CutAsync(isOneLink: false))();
    }

    private async Task RestartAsync(Instance instance, bool isClean, bool isReplaced, double? seconds = null)
    {
        await (isClean ? cluster.StopAsync(instance) : cluster.CrashAsync(instance));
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
        var (losesDisks, survivor) = (world.Pick(true, false), Any);
        return Task.WhenAll(cluster.Wanted.Select(instance => RestartAsync(instance, isClean: false, losesDisks && instance != survivor, world.Between(0, 2))));
    }

    private async Task ScaleAsync()
    {
        await cluster.ScaleAsync(world.Pick(0, 1, 2));
        await world.PassAsync(AnyTime);
        await cluster.ScaleAsync(world.Pick(1, 2, 3, cluster.Layout.Nodes, cluster.Layout.Nodes));
    }

    private Task CutAsync(bool isOneLink)
    {
        int[] machines = [.. cluster.Wanted.Select(static instance => instance.Machine).OrderBy(_ => world.Random.NextUInt64()).Take(isOneLink ? 2 : int.MaxValue)];
        var split = 1 + world.Random.Next(Math.Max(1, machines.Length - 1));
        return machines.Length < 2 ? Task.CompletedTask : cluster.Faults.CutAsync(machines[..split], machines[split..], AnyTime, world.Pick(true, false, false));
    }
}
