using Gossip.Caching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>What a web farm's cache must live through.</summary>
internal static class CacheScenarios
{
    /// <summary>The seconds of a call at a healthy node: within 5 s of an event, and later. A computed value alone takes up to twice 0.1 s.</summary>
    private const double Slow = 3, Quick = 0.3;

    public static SortedDictionary<string, Func<NodeWorld, Task>> All { get; } = new(StringComparer.Ordinal)
    {
        ["crash"] = EachOfThree(static farm => farm.CrashAsync),
        ["pause"] = EachOfThree(static farm => farm.PauseAsync),
        ["throttle"] = EachOfThree(static farm => farm.ThrottleAsync),
        ["cut-off"] = EachOfThree(static farm => farm.CutOffAsync),
        ["cut-link"] = EachOfThree(static farm => farm.CutLinkAsync),
        ["pause-and-join"] = EachOfThree(static farm => (unhealthy, seconds) => Task.WhenAll(farm.PauseAsync(unhealthy, seconds), farm.AddAsync())),
        ["deploy-behind-cut"] = On(3, Slow, static farm => Task.WhenAll(farm.CutOffAsync(farm[0], 30), RollLaterAsync(farm))),
        ["rolling"] = On(3, Quick, static farm => farm.RollAsync()),
        ["rolling-one"] = On(1, Quick, static farm => farm.RollAsync()),
        ["all-at-once"] = On(3, Quick, ReplaceAllAsync),
        ["slow-heir"] = On(3, patience: null, HandOverToSlowAsync),
        ["five-to-two"] = On(5, Quick, static farm => farm.StopAsync(farm[0], farm[1], farm[2])),
        ["four-to-two-in-a-pause"] = On(4, patience: null, PauseWhileOthersLeaveAsync),
        ["two-of-three-crash"] = On(3, Slow, static farm => Task.WhenAll(new[] { farm[0], farm[1] }.Select(unhealthy => farm.CrashAsync(unhealthy, 5)))),
        ["older-of-two-crashes"] = On(2, Slow, static farm => farm.CrashAsync(farm[0], 5)),
        ["older-of-two-crashes-in-wan"] = CacheSplits.CrashOlderInWanAsync,
        ["older-of-two-ends-with-its-container"] = On(2, Slow, CacheSplits.KillOlderContainerAsync),
        ["older-of-two-pauses"] = On(2, patience: null, static farm => DemandSameMembersAsync(farm.Running, farm.PauseAsync(farm[0], 70))),
        ["stale-older-of-two-pauses"] = On(2, 5.5, static farm => farm.PauseAsync(farm[0], 10), allowsStaleValues: true),
        ["younger-of-two-pauses"] = On(2, Slow, static farm => farm.PauseAsync(farm[1], 10)),
        ["two-are-split"] = On(2, Slow, static farm => CacheSplits.OnlyOneSideServesAsync(farm, [farm[1]])),
        ["four-are-split"] = On(4, patience: null, static farm => CacheSplits.OnlyOneSideServesAsync(farm, [farm[1], farm[2]]), copies: 3),
        ["one-of-three-is-split"] = On(3, Slow, static farm => CacheSplits.OnlyOneSideServesAsync(farm, [farm[0]])),
        ["newcomer-beside-minority"] = On(3, patience: null, CacheSplits.JoinMinorityAsync),
        ["older-of-two-vanishes"] = On(2, patience: null, CacheSplits.RestartAfterLostMachineAsync),
        ["crash-after-short-split"] = On(2, patience: null, CacheSplits.CrashAfterShortSplitAsync),
        ["any-splits"] = CacheSplits.PlayRandomAsync,
        ["stale-two-are-split"] = On(2, 5.5, static farm => SplitAsync(farm, [farm[0]], farm[1]), allowsStaleValues: true),
        ["stale-two-and-two-are-split"] =
            On(4, patience: null, static farm => SplitAsync(farm, [farm[1], farm[2]], farm[3]), copies: 3, allowsStaleValues: true),
        ["stale-four-are-split"] = On(4, 5.5, static farm => HalveAsync(farm, [farm[1], farm[2]]), copies: 3, allowsStaleValues: true),
        ["older-of-two-starves"] = On(2, Slow, static farm => farm.StarveAsync([farm[0]], 10)),
        ["younger-of-two-starves"] = On(2, Slow, static farm => farm.StarveAsync([farm[1]], 10)),
        ["two-starve"] = On(2, Quick, static farm => DemandSameMembersAsync(farm.Running, farm.StarveAsync(farm.Running, 20))),
        ["three-starve"] = On(3, Quick, static farm => DemandSameMembersAsync(farm.Running, farm.StarveAsync(farm.Running, 20))),
        ["two-starve-and-one-crashes"] = On(2, Slow, StarveAndCrashAsync),
        ["statuses-of-two-hang"] = On(2, patience: null, static farm => DemandSameMembersAsync(farm.Running, farm.DelayStatusesAsync(15, 15, 15))),
        ["statuses-of-two-are-blocked"] = On(2, patience: null, static farm => farm.BlockStatusesAsync(70)),
        ["stale-statuses-of-two-are-blocked"] = On(2, patience: null, BlockStatusesAsync, allowsStaleValues: true),
        ["statuses-of-three-are-late"] = On(3, patience: null, static farm => farm.DelayStatusesAsync(0, 2, 15)),
        ["all-are-slow"] = On(3, patience: null, static farm => Task.WhenAll(farm.Running.Select(process => farm.ThrottleAsync(process, 10)))),
        ["sign-out-behind-waiting-write"] = On(3, Slow, SignOutBehindWriteAsync),
        ["write-before-pause"] = On(3, Slow, WriteBeforePauseAsync),
        ["rival-coordinators"] = On(5, patience: null, CreateRivalCoordinatorsAsync),
        ["crash-beside-cut-link"] = On(3, patience: null, CrashBesideCutLinkAsync),
        ["two-of-five-fail"] = On(5, patience: null, FailTwoAsync),
        ["majority-vanishes"] = On(3, patience: null, CacheSplits.LoseMajorityAsync),
        ["stale-majority-vanishes"] = On(3, patience: null, LoseMajorityAsync, allowsStaleValues: true),
    };

    /// <summary>Faults and deployments that overlap. At least two instances stay healthy.</summary>
    public static async Task PlayRandomAsync(NodeWorld world)
    {
        var (farm, events) = (new Farm(world), new List<Task>());
        await farm.StartAsync(3 + world.Random.Next(3));
        for (var i = 0; i < 12; i++, await world.PassAsync(world.Between(0, world.Pick(0.02, 3, 6))))
        {
            var (one, seconds) = (world.Pick(farm.Healthy), world.Between(0.5, world.Pick(3, 12)));
            events.Add((farm.Healthy.Count < 3 ? 0 : world.Random.Next(7)) switch
            {
                0 => farm.AddAsync(),
                1 => farm.StopAsync(one),
                2 => farm.CrashAsync(one, seconds),
                3 => farm.PauseAsync(one, seconds),
                4 => farm.ThrottleAsync(one, seconds),
                5 => farm.CutOffAsync(one, seconds),
                _ => farm.CutLinkAsync(one, seconds),
            });
        }

        await Task.WhenAll(events);
        await farm.SettleAsync();
    }

    public static async Task PlayWithBugAsync(NodeWorld world, Action<IServiceCollection> bug)
    {
        var farm = new Farm(world) { Bug = bug };
        await farm.StartAsync(3);
        await farm.CutOffAsync(farm.Running[0], 70);
        await farm.RollAsync();
        await farm.SettleAsync();
    }

    private static Func<NodeWorld, Task> On(
        int count, double? patience, Func<Farm, Task> scenario, int copies = 2, bool allowsStaleValues = false) => async world =>
    {
        var farm = new Farm(world, allowsStaleValues) { Copies = copies };
        await farm.StartAsync(count);
        farm.Users.Patience = patience is { } seconds ? _ => seconds : null;
        await scenario(farm);
        await farm.SettleAsync();
    };

    private static Func<NodeWorld, Task> EachOfThree(Func<Farm, Func<NodeProcess, double, Task>> sickness) => On(3, Quick, async farm =>
    {
        for (var rank = 0; rank < 3; rank++)
        {
            var begun = farm.World.Time.Now;
            farm.Users.Patience = start => (start - begun).TotalSeconds < 5 ? Slow : Quick;
            await sickness(farm)(farm[rank], 10);
            await farm.World.PassAsync(5);
            await (farm.Running.Count > 3 ? farm.StopAsync(farm.Running[^1]) : farm.AddAsync(3 - farm.Running.Count));
            await farm.SettleAsync();
        }
    });

    private static async Task RollLaterAsync(Farm farm)
    {
        await farm.World.PassAsync(6);
        await farm.RollAsync();
    }

    private static async Task ReplaceAllAsync(Farm farm)
    {
        var old = farm.Running;
        await farm.AddAsync(3);
        await farm.StopAsync(old);
    }

    /// <summary>A node that is expelled drops what it has copied, and the handover begins anew.</summary>
    private static async Task HandOverToSlowAsync(Farm farm)
    {
        var old = farm.Running;
        await farm.AddAsync();
        var (successor, manager) = (farm.Running[^1], farm.Running[^1].Get<CacheNode>().Manager);
        await Task.WhenAll(farm.ThrottleAsync(successor, 6), farm.StopAsync(old));
        Demand(manager.Read(static membership => membership.LastLeaveReason) is null, "stopping nodes have unseated their heir");
    }

    /// <summary>The oldest node misses the table that releases two stopping nodes. It then learns from gossip first that half of its table has ended.</summary>
    private static async Task PauseWhileOthersLeaveAsync(Farm farm)
    {
        var (oldest, other) = (farm[0], farm[3]);
        var manager = oldest.Get<CacheNode>().Manager;
        var staying = manager.Link!.Table.Members[0].Bit | manager.Link.Table.Members[3].Bit;
        var stopping = farm.StopAsync(farm[1], farm[2]);
        await farm.World.UntilAsync(5, () => manager.Link.Table.Partitions.All(partition => partition.Readers == staying));
        await farm.World.PassAsync(1.5); // the release waits for their leases
        Demand(manager.Link.Table.Members.Length == 4, "the pause comes too late");
        await DemandSameMembersAsync([other], Task.WhenAll(stopping, farm.PauseAsync(oldest, 3), farm.World.PassAsync(6)));
    }

    /// <summary>
    /// The second oldest node returns from a partition. It and half of the nodes suspect each other, and disagree about a node that was paused.
    /// </summary>
    private static async Task CreateRivalCoordinatorsAsync(Farm farm)
    {
        var rival = farm[1];
        var paused = farm[4];
        var expelling = farm.CutOffAsync(farm[2], 4.5);
        await farm.World.PassAsync(1.3);
        var faults = Task.WhenAll(expelling, farm.PauseAsync(paused, 2.1), farm.CutOffAsync(rival, 3.7));
        await farm.World.PassAsync(1.6);
        await Task.WhenAll(faults, farm.AddAsync(2));
    }

    /// <summary>The node that relays between the other two crashes, which makes a tie.</summary>
    private static async Task CrashBesideCutLinkAsync(Farm farm)
    {
        var cut = farm.CutLinkAsync(farm[0], farm[2], 10);
        await farm.World.PassAsync(0.7);
        await Task.WhenAll(cut, farm.CrashAsync(farm[1], 5));
        await farm.SettleAsync();
        await farm.RollAsync();
    }

    private static async Task FailTwoAsync(Farm farm)
    {
        await Task.WhenAll(farm.PauseAsync(farm[3], 10), farm.CrashAsync(farm[4], 5));
        await farm.SettleAsync();
        await farm.World.PassAsync(2);
        await ReplaceAllAsync(farm);
    }

    private static async Task HalveAsync(Farm farm, List<NodeProcess> half)
    {
        await farm.SplitAsync(half, 10);
        farm.Users.Patience = null; // either half may yield now, and its writes under way must not be carried over
    }

    /// <summary>Each half removes, writes, adds or leaves a key, in all pairs. Only a removal, or a write of both halves, may cost the key.</summary>
    private static async Task SplitAsync(Farm farm, List<NodeProcess> half, NodeProcess opposite)
    {
        var (one, other) = (half[0].Get<IDistributedCache>(), opposite.Get<IDistributedCache>());
        string[] keys = [.. from before in "+-" from here in "WR." from there in "WR." select $"{before}{here}{there}"];
        await Task.WhenAll(keys.Where(static key => key[0] == '+').Select(key => one.SetStringAsync(key, "old")));
        var split = farm.SplitAsync(half, 20);
        await Task.WhenAll(
            [.. keys.Select(key => ChangeAsync(one, key, key[1], "one")), .. keys.Select(key => ChangeAsync(other, key, key[2], "other")), split]);
        farm.Users.Patience = null;
        await farm.World.PassAsync(8);
        foreach (var key in keys)
        {
            var (found, expected) = (await one.GetStringAsync(key), key switch { "+.." => "old", [_, 'W', '.'] => "one", [_, '.', 'W'] => "other", _ => null });
            Demand(found == expected, $"the key {key} has '{found}' after the halves have met");
        }

        async Task ChangeAsync(IDistributedCache cache, string key, char change, string value)
        {
            await farm.World.PassAsync(half.Count > 1 ? 12 : 0); // gossip finds two silent members later than one
            await (change == 'W' ? cache.SetStringAsync(key, value) : change == 'R' ? cache.RemoveAsync(key) : Task.CompletedTask);
        }
    }

    private static async Task StarveAndCrashAsync(Farm farm)
    {
        var (both, starving) = (farm.Running.OrderBy(_ => farm.World.Random.NextUInt64()).ToList(), farm.StarveAsync(farm.Running, 20));
        await farm.World.PassAsync(14);
        await DemandSameMembersAsync(both[1..], Task.WhenAll(starving, farm.CrashAsync(both[0], 5)));
    }

    private static async Task DemandSameMembersAsync(List<NodeProcess> processes, Task fault)
    {
        var before = processes.ConvertAll(MemberOf);
        await fault;
        Demand(before.SequenceEqual(processes.Select(MemberOf)), "overload has cost a node its entries");
        Demand(
            processes is [_] || processes.TrueForAll(static process => process.Get<CacheNode>().Manager.Link!.Table.Ties == 0), "overload has split the cache");

        static CacheMember? MemberOf(NodeProcess process) => process.Get<CacheNode>().Manager.Link!.Own;
    }

    /// <summary>Gossip works, as behind a firewall that lets only datagrams pass. That is a split, and no reason to drop the entries.</summary>
    private static async Task BlockStatusesAsync(Farm farm)
    {
        var (managers, block) = (farm.Running.ConvertAll(static process => process.Get<CacheNode>().Manager), farm.BlockStatusesAsync(70));
        var terms = managers.ConvertAll(static manager => manager.Term);
        await farm.World.PassAsync(65);
        Demand(terms.SequenceEqual(managers.Select(static manager => manager.Term)), "a node does not go on with its entries");
        await block;
    }

    private static async Task WriteBeforePauseAsync(Farm farm)
    {
        var (unhealthy, well) = (farm[1], farm[0].Get<IDistributedCache>());
        var (write, pause) = (unhealthy.Get<IDistributedCache>().SetStringAsync("ann", "signed in"), farm.PauseAsync(unhealthy, 6));
        await farm.World.PassAsync(2.5);
        var waiting = unhealthy.Get<IDistributedCache>().SetStringAsync("ann", "signed in");
        await well.RemoveAsync("ann");
        await Task.WhenAll(pause, write, waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Demand(await well.GetAsync("ann") is null && waiting.Exception?.InnerException is GossipCacheException, "a write has outlived the lease");
    }

    private static async Task SignOutBehindWriteAsync(Farm farm)
    {
        var (early, late, users) =
            (farm[1].Get<IDistributedCache>(), farm[0].Get<IDistributedCache>(), Enumerable.Range(0, 30).Select(static i => $"user/{i}"));
        var waiting = Task.WhenAll([farm.PauseAsync(farm[2], 5), .. users.Select(user => early.SetStringAsync(user, "signed in"))]);
        await farm.World.PassAsync(1);
        await Task.WhenAll([waiting, .. users.Select(user => late.RemoveAsync(user))]);
        Demand((await Task.WhenAll(users.Select(user => late.GetAsync(user)))).All(static value => value is null), "a waiting write has overtaken a removal");
    }

    /// <summary>Two hosts vanish, which the third cannot tell from its own isolation.</summary>
    private static async Task LoseMajorityAsync(Farm farm)
    {
        var (last, lost) = (farm[2].Get<CacheNode>().Manager, new[] { farm[0], farm[1] });
        var cuts = Task.WhenAll(lost.Select(process => farm.CutOffAsync(process, 65)));
        await Task.WhenAll(lost.Select(process => farm.CrashAsync(process, 10)));
        Demand(last.Term == 0 && CacheHealth.Of(last).Status == HealthStatus.Unhealthy, "a minority serves, or is ready");
        await cuts;
        Demand(CacheHealth.Of(last).Status == HealthStatus.Healthy, "the last node does not begin anew");
    }

    public static void Demand(bool condition, string fault) => _ = condition ? 0 : throw new ViolationException("cache", fault);
}
