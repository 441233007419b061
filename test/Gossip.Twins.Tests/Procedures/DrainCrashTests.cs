using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>The first silo calls grains and orders the drain of the second one. The grains' state is in Redis.</summary>
[Long]
public sealed class DrainCrashTests
{
    [Fact(Explicit = true)]
    public async Task Crash_of_the_draining_silo_fails_the_order_and_loses_no_write()
    {
        await using var site = await ShopSite.CreateAsync("draining");
        var release = WithSlowDrains(Release.WithoutDatabase(ChosenIn.Code).WithFounding());
        var silos = await StartAsync(site, release);

        var answer = await DrainAndCrashAsync(silos, victim: silos[1]);

        Assert.StartsWith("GossipClusteringException: The silo ", answer, StringComparison.Ordinal);
        Assert.Contains(silos[1].Address, answer, StringComparison.Ordinal);
        await RestartAndCheckStateAsync(site, silos, silos[1], release);
        await silos.ExpectAsync(Verb.ListCordons, "");
        await silos.ExpectAsync(Verb.PlaceGrains, silos.ListAddresses());
    }

    [Fact(Explicit = true)]
    public async Task Crash_of_a_receiver_lets_the_drain_end_and_loses_no_write()
    {
        await using var site = await ShopSite.CreateAsync("receiver");
        var release = WithSlowDrains(new Release(ChosenIn.Code).Choose(Call.RedisClustering));
        var silos = await StartAsync(site, release);

        var answer = await DrainAndCrashAsync(silos, victim: silos[2]);

        Assert.Matches(@"^\d+ moved", answer);
        await RestartAndCheckStateAsync(site, silos, silos[2], release);
        await silos.ExpectAsync(Verb.ListCordons, silos[1].Address);
        await silos.ExpectAsync(Verb.PlaceGrains, new[] { silos[0], silos[2] }.ListAddresses());
    }

    /// <summary>A third of the counters then need ten seconds.</summary>
    private static Release WithSlowDrains(Release release) => release.Choose(Call.RedisStorage).Add(Call.TagAndHandler).Add(Call.GossipPlacement)
        .Set("Gossip:AllowLeaveRequests", "true").Set("Placement:MaxMovesPerSecond", "20");

    private static async Task<ShopServer[]> StartAsync(ShopSite site, Release release)
    {
        await site.OpenPortAndDistributeKeyAsync();
        await site.StartRedisAsync();
        var silos = await site.AddServersAsync(3);
        await silos.StartAsync(release);
        await silos[0].WaitForAsync(Verb.PlaceGrains, silos.ListAddresses());
        await silos[0].ExpectAsync(Verb.IncrementCounters, ShopProtocol.Done);
        await silos[0].ExpectAsync(Verb.StartCalls, ShopProtocol.Done);
        return silos;
    }

    private static async Task<string> DrainAndCrashAsync(ShopServer[] silos, ShopServer victim)
    {
        var drain = silos[0].AskAsync(Verb.Drain, silos[1].Address);
        await silos[0].Process.WhenAsync(ShopProtocol.Moving);
        Assert.False(drain.IsCompleted, "The drain has ended before the crash.");
        await victim.CrashAsync();
        return await drain;
    }

    private static async Task RestartAndCheckStateAsync(ShopSite site, ShopServer[] silos, ShopServer victim, Release release)
    {
        await victim.StartAsync(release);
        await silos.WaitForHealthAsync();
        await silos[0].StopCallsAsync();

        // A write also shows that a grain has the latest ETag.
        await silos[0].ExpectAsync(Verb.IncrementCounters, ShopProtocol.Done);
        await site.ExpectAllWritesAsync([await silos[0].StopCallsAsync()]);
    }
}
