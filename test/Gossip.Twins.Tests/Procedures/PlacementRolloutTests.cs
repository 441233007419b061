using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Two clusters go from version 0.5 to this one and back. Only one of them turns on <c>AddGossipPlacement</c>.</summary>
[Long]
public sealed class PlacementRolloutTests(ITestOutputHelper output)
{
    private const string PlacementError = "requires the tag|are compatible|[Pp]lacement";

    /// <summary>Orleans fails a few calls that reach a silo just as it stops. They are so rare that one run of the control can miss them.</summary>
    private static readonly string[] FailuresOfAnyStop =
    [
        "OrleansMessageRejectionException: Silo stopping",
        "SiloUnavailableException: The target silo became unavailable for message",
    ];

    private static readonly Release Plain = new Release(ChosenIn.Code).Choose(Call.RedisClustering).Choose(Call.RedisStorage).Add(Call.AddGossip);

    [Fact(Explicit = true)]
    public async Task Rollout_beside_released_silos_and_back_adds_no_kind_of_failure()
    {
        await using var ourSite = await ShopSite.CreateAsync("ours");
        await using var controlSite = await ShopSite.CreateAsync("control");
        using var source = await ReleasedSource.BuildAsync("b48185ed", "Gossip.Procedures.App");
        var released = Plain with { Program = source.Assembly };

        var failures = await Task.WhenAll(PlayWithPlacementAsync(ourSite, released), PlayControlAsync(controlSite, released));

        var ours = failures[0];
        var control = failures[1];
        output.WriteLine($"{ours.Length} calls have failed, and {control.Length} in the control.");
        Assert.All(ours, static failure => Assert.DoesNotMatch(PlacementError, failure));
        var unexplained = ours.ExceptBy(control.Concat(FailuresOfAnyStop).Select(KindOf), KindOf).ToList();
        Assert.True(unexplained.Count == 0, $"No call of the control has failed like these:\n{string.Join('\n', unexplained)}");
    }

    /// <summary>Gets the type and the first two words, because Orleans has one type for a stop and for a call that was forwarded too often.</summary>
    private static string KindOf(string failure) => string.Join(' ', failure.Split(' ').Take(3));

    private static async Task<string[]> PlayControlAsync(ShopSite site, Release released)
    {
        var cluster = await CallingCluster.StartAsync(site, released);
        await cluster.ReplaceAsync(.., Plain);
        await cluster.ReplaceAsync(.., released);
        return await cluster.FinishAsync();
    }

    private static async Task<string[]> PlayWithPlacementAsync(ShopSite site, Release released)
    {
        var cluster = await CallingCluster.StartAsync(site, released);
        var silos = cluster.Silos;
        var next = Plain.Add(Call.GossipPlacement).Set("Placement:DrainOnStop", "true").Set("Gossip:AllowLeaveRequests", "true");

        // The last silo is still of 0.5. It takes no order, and ignores cordons and rules.
        await cluster.ReplaceAsync(..2, next);
        await silos.WaitForHealthAsync();
        await silos[0].WaitForAsync(Verb.PlaceGrainsByKey, silos[..2].ListAddresses());
        Assert.Contains("AddGossipPlacement", await silos[0].AskAsync(Verb.Cordon, silos[2].Address), StringComparison.Ordinal);
        Assert.Equal(ShopProtocol.Done, await silos[1].AskAsync(Verb.Cordon, silos[0].Address));
        await silos[..2].ExpectAsync(Verb.PlaceGrains, silos[1..].ListAddresses());
        await silos[2].ExpectAsync(Verb.PlaceGrainsByKey, silos.ListAddresses());

        await cluster.ReplaceAsync(2.., next);
        await silos.WaitForHealthAsync();
        await silos.ExpectAsync(Verb.PlaceGrainsByKey, silos[1].Address);

        var draining = Array.ConvertAll(silos, static silo => silo.Process);
        await cluster.ReplaceAsync(.., released);
        Assert.All(draining, static process => Assert.Matches(@"The drain of this silo has ended: [1-9]\d* moved", process.Output));
        return await cluster.FinishAsync();
    }
}
