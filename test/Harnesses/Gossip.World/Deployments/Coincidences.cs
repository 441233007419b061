using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Two ordinary events that meet at a bad moment.</summary>
internal static class Coincidences
{
    /// <summary>A directory has moved. Its old machine boots while the new one stalls.</summary>
    public static async Task BootOldCopyInStallAsync(Deployment cluster)
    {
        var (world, moved) = (cluster.World, cluster[2]);
        await cluster.CrashAsync(moved);
        var old = cluster.MoveDirectory(moved);
        await cluster.StartAsync(moved);
        await Recovery.DemandWorkingAsync(cluster);
        await world.PassAsync(5);
        var seconds = world.Pick(1, 2, 4);
        var pause = cluster.Faults.PauseAsync(moved.Process, seconds);
        var twin = cluster.StartTwin(old);
        await pause;
        await world.PassAsync(30);
        var health = await moved.Process.CheckHealthAsync();
        if (twin.Refusal is null || !(await moved.Node.GetTableStatusAsync()).IsVoter)
        {
            throw new ViolationException(
                "one-identity", $"after a stall of {seconds} s, the old copy runs: {twin.IsRunning}. The new one is {health.Status}: {health.Description}");
        }
    }

    /// <summary>
    /// A client's member forwards a publication, and crashes. The client's next member gets that publication late, for a subscription of its own.
    /// </summary>
    public static async Task CrashProxyBeforeLateCopyAsync(Deployment cluster)
    {
        var (world, calls) = (cluster.World, 0);
        cluster.IsIdle = true;
        var (client, publisher) = (cluster.StartClient(), cluster.StartClient());
        await world.PassAsync(2);
        await client.Node.Topics.SubscribeAsync("late", (_, _) =>
        {
            calls++;
            return default;
        });
        var proxy = cluster.Instances.Single(static one => one.Node.Topics.SubscriptionCount > 0);
        var others = cluster.Instances.FindAll(one => one != proxy);
        await Task.WhenAll(others.Select(static async one => await one.Node.Topics.SubscribeAsync("late", static (_, _) => default)));
        await publisher.Node.Topics.PublishAsync("late", "first");

        var cut = cluster.Faults.CutAsync([publisher.Machine], [.. others.Select(static one => one.Machine)], seconds: 4);
        var publishing = publisher.Node.Topics.PublishAsync("late", "second").AsTask();
        await world.PassAsync(0.05);
        await cluster.CrashAsync(proxy);
        await Task.WhenAll(cut, publishing);
        await world.PassAsync(3);
        if (calls != 2)
        {
            throw new ViolationException("once", $"the client has handled two publications {calls} times");
        }

        await cluster.StartAsync(proxy);
    }

    /// <summary>One of three machines is removed, and the other two restart together.</summary>
    public static async Task RestartAfterRemovalAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster.ScaleAsync(2);
        cluster.World.Network.Retire(cluster[2].Machine);
        cluster.CorrectedSeeds = [1, 2];
        await cluster.World.PassAsync(cluster.World.Between(3, 50));
        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        await cluster.World.PassAsync(400);
        if (await cluster[0].Process.CheckHealthAsync() is { Status: not HealthStatus.Healthy } health)
        {
            throw new ViolationException("recovery", $"{cluster[0]} is {health.Status}: {health.Description}");
        }
    }

    /// <summary>A second machine joins the only voter, and is killed before its silo has started.</summary>
    public static async Task KillStartingSiloAsync(Deployment cluster)
    {
        cluster.SilosAreStarting = true;
        var second = cluster.Add();
        await cluster.World.PassAsync(10);
        second.IsWanted = false;
        await cluster.CrashAsync(second);
        await cluster.World.PassAsync(5);
        await cluster[0].Node.Store.SetAsync("color", "blue");
    }

    /// <summary>Tokens expire while all nodes are down. Before that, the clocks jump ahead, which must expire nothing.</summary>
    public static async Task ExpireInOutageAsync(Deployment cluster)
    {
        var world = cluster.World;
        cluster.IsIdle = true;
        await cluster[0].Node.Store.SetAsync("short", "token", new() { TimeToLive = TimeSpan.FromSeconds(60) });
        await cluster[0].Node.Store.SetAsync("long", "token", new() { TimeToLive = TimeSpan.FromSeconds(600) });
        cluster.Wanted.ForEach(one => world.ClockSkews[one.Machine] = TimeSpan.FromHours(1));
        await world.PassAsync(3);
        await DemandAsync("short", exists: true);

        var isClean = world.Pick(true, false);
        await Task.WhenAll(cluster.Wanted.Select(one => isClean ? cluster.StopAsync(one) : cluster.CrashAsync(one)));
        await world.PassAsync(100);
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        await world.UntilAsync(30, () => cluster[0].Process.IsRunning);
        await DemandAsync("short", exists: false);
        await DemandAsync("long", exists: true);

        async Task DemandAsync(string key, bool exists)
        {
            var entry = await cluster[0].Node.Store.GetAsync(key);
            if ((entry is not null) != exists)
            {
                throw new ViolationException("expiry", $"the {key} token {(exists ? "has expired early" : "is still valid")}");
            }
        }
    }

    /// <summary>No node has a directory. All voters restart, while spare nodes and a client may run on.</summary>
    public static async Task RestartVotersInMemoryAsync(NodeWorld world)
    {
        var nodes = world.Pick(1, 2, 3, 3, 4, 5);
        var cluster = await Deployment.StartAsync(world, new Layout(nodes, Math.Min(nodes, world.Pick(0, 1, 3))));
        _ = world.Pick<Func<NodeProcess?>>(cluster.StartClient, cluster.StartSite, static () => null)();
        await world.PassAsync(world.Pick(1, 6));
        var spread = world.Pick(0, 1, 4, 12);
        await Task.WhenAll(cluster.Wanted.FindAll(static one => one.Node.TableOrNull!.Agreement.Engine.IsVoter).Select(async voter =>
        {
            await world.PassAsync(world.Between(0, spread));
            await (world.Pick(true, false) ? cluster.StopAsync(voter) : cluster.CrashAsync(voter));
            await world.PassAsync(world.Between(0, spread));
            await cluster.StartAsync(voter);
        }).ToList());
        await Recovery.DemandWorkingAsync(cluster);
    }
}
