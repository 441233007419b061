using Gossip.Caching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Gossip.World.CacheScenarios;

namespace Gossip.World;

/// <summary>Splits with the default settings, in which at most one side may serve. <see cref="CacheUsers"/> excuses no old value.</summary>
internal static class CacheSplits
{
    /// <summary>Longer than the minute after which a node that allows stale values begins an empty cache.</summary>
    private const double LongSplit = 90;

    public static async Task OnlyOneSideServesAsync(Farm farm, List<NodeProcess> waiting)
    {
        var serving = farm.Running.Except(waiting).ToList();
        var split = farm.SplitAsync(waiting, LongSplit);
        await farm.World.PassAsync(LongSplit - 5);
        Demand(waiting.TrueForAll(IsUnhealthy), "the smaller side is ready");
        Demand(!serving.Exists(IsUnhealthy), "the larger side is not ready");

        var start = farm.World.Time.Now;
        var computed = await waiting[0].Get<HybridCache>().GetOrCreateAsync("answer", static _ => ValueTask.FromResult(42));
        Demand(computed == 42 && farm.World.Time.Now == start, "the smaller side does not compute a value at once");
        await split;
    }

    /// <summary>A node that starts on the smaller side learns of the cache there, and waits too.</summary>
    public static async Task JoinMinorityAsync(Farm farm)
    {
        var (minority, majority) = (farm[0], new List<NodeProcess> { farm[1], farm[2] });
        var split = farm.SplitAsync(majority, LongSplit);
        await farm.World.PassAsync(10);
        await farm.AddAsync();
        await farm.World.PassAsync(LongSplit - 15);
        Demand(IsUnhealthy(minority) && IsUnhealthy(farm.Running[^1]), "the smaller side is ready");
        await split;
    }

    public static async Task RestartAfterLostMachineAsync(Farm farm)
    {
        var (older, younger) = (farm[0], farm[1]);
        farm.World.Watch(farm.CutOffAsync(older, 1000));
        await farm.CrashAsync(older, LongSplit);
        Demand(IsUnhealthy(younger), "the younger node goes on alone");
        await farm.CrashAsync(younger, 1);
        await farm.AddAsync();
    }

    /// <summary>Gossip declares the death long after the last lease has ended. The survivor must still keep its entries.</summary>
    public static async Task CrashOlderInWanAsync(NodeWorld world)
    {
        var farm = new Farm(world) { Profile = GossipProfile.Wan };
        await farm.StartAsync(2);
        await farm.CrashAsync(farm[0], 15);
        await farm.SettleAsync();
    }

    /// <summary>The port refuses connections for a moment, and then the address is gone.</summary>
    public static async Task KillOlderContainerAsync(Farm farm)
    {
        var older = farm[0];
        await farm.CrashAsync(older, 0.3);
        await farm.CutOffAsync(older, 10);
    }

    /// <summary>The older node goes on alone, and crashes just as the split heals. Its removals are lost with it.</summary>
    public static async Task CrashAfterShortSplitAsync(Farm farm)
    {
        var (older, younger) = (farm[0], farm[1]);
        await older.Get<IDistributedCache>().SetStringAsync("ann", "signed in");
        await Task.WhenAll(farm.CutOffAsync(younger, 2.8), older.Get<IDistributedCache>().RemoveAsync("ann"));
        await farm.CrashAsync(older, 5);
        await farm.RestartCrashedAsync();
        await farm.SettleAsync();
        Demand(await younger.Get<IDistributedCache>().GetAsync("ann") is null, "a removed value has returned");
    }

    /// <summary>Two hosts vanish, which the third cannot tell from its own isolation. It waits until they return.</summary>
    public static async Task LoseMajorityAsync(Farm farm)
    {
        var (last, lost) = (farm[2], new List<NodeProcess> { farm[0], farm[1] });
        var cuts = Task.WhenAll(lost.Select(process => farm.CutOffAsync(process, LongSplit)));
        await Task.WhenAll(lost.Select(process => farm.CrashAsync(process, LongSplit - 1)));
        Demand(IsUnhealthy(last), "a minority is ready");
        await cuts;
        await farm.RestartCrashedAsync();
    }

    /// <summary>Overlapping splits, cut links, pauses and crashes, which may leave no side that goes on.</summary>
    public static async Task PlayRandomAsync(NodeWorld world)
    {
        var (farm, events) = (new Farm(world), new List<Task>());
        await farm.StartAsync(2 + world.Random.Next(4));
        for (var i = 0; i < 6 && farm.Running.Count > 1; i++, await world.PassAsync(world.Between(0, world.Pick(0.5, 3, 6))))
        {
            var shuffled = farm.Running.OrderBy(_ => world.Random.NextUInt64()).ToList();
            var seconds = world.Between(0.5, world.Pick(3, 6, 12, LongSplit));
            events.Add(world.Random.Next(5) switch
            {
                0 => farm.CrashAsync(shuffled[0], 1),
                1 when farm.Healthy.Contains(shuffled[0]) => farm.PauseAsync(shuffled[0], seconds),
                2 => farm.CutLinkAsync(shuffled[0], seconds),
                _ => farm.SplitAsync(shuffled[..(1 + world.Random.Next(shuffled.Count - 1))], seconds),
            });
        }

        await Task.WhenAll(events);
        await farm.RestartCrashedAsync();
        await farm.SettleAsync();
    }

    private static bool IsUnhealthy(NodeProcess process) => CacheHealth.Of(process.Get<CacheNode>().Manager).Status == HealthStatus.Unhealthy;
}
