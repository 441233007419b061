using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Gossip.World.CacheScenarios;

namespace Gossip.World;

/// <summary>When a node with fixed seeds begins a cache, and when the cache outlives a machine.</summary>
internal static class CacheBeginnings
{
    /// <summary>A server restarts while its uplink is down. A sign-out there would not reach the others.</summary>
    public static async Task RestartBehindCutAsync(Deployment cluster)
    {
        var (world, server) = (cluster.World, cluster[2]);
        var cut = cluster.CutOffAsync([server], 120);
        await cluster.CrashAndStartAsync([server], isReplaced: false);
        await world.PassAsync(100);
        var signOut = server.Process.Get<IDistributedCache>().RemoveAsync("ann");
        await signOut.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Demand(signOut.IsFaulted, "a second cache has begun");
        Demand(signOut.Exception!.Message.Contains($"{world.Network.AddressOf(1)}", StringComparison.Ordinal), "the error names no silent seed");

        await cut;
        await world.PassAsync(5);
        await server.Process.Get<IDistributedCache>().RemoveAsync("ann");
    }

    /// <summary>The machines of the other seeds run, and refuse connections.</summary>
    public static async Task StartFirstAsync(Deployment cluster)
    {
        var (world, first) = (cluster.World, cluster[0]);
        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        await cluster.StartAsync(first);
        await world.UntilAsync(30, () => first.Process.IsRunning);
        var start = world.Time.Now;
        await first.Process.Get<IDistributedCache>().SetStringAsync("key", "value");
        Demand(world.Time.Now - start < TimeSpan.FromSeconds(1), "the first node waits for seeds that do not run");
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
    }

    /// <summary>Two machines join the first one, which is then lost and replaced. The store goes on, and so must the cache.</summary>
    public static async Task ReplaceFirstMachineAsync(Deployment cluster)
    {
        var (world, first) = (cluster.World, cluster.Wanted);
        await cluster.ScaleAsync(first.Count + 2);
        await Recovery.DemandWorkingAsync(cluster);
        await Zones.DemandSpreadAsync(cluster);
        await world.PassAsync(10);
        await cluster.LoseAsync(first);
        await world.PassAsync(10);
        await cluster.Wanted[0].Process.Get<IDistributedCache>().SetStringAsync("key", "value");

        cluster.CorrectedSeeds = cluster.Wanted.ConvertAll(static one => one.Machine);
        cluster.Add();
        await world.PassAsync(90);
        var reports = await Task.WhenAll(cluster.Wanted.Select(static one => one.Process.Get<HealthCheckService>().CheckHealthAsync()));
        Demand(reports.All(static report => report.Status == HealthStatus.Healthy), "a node stays unhealthy");
    }
}
