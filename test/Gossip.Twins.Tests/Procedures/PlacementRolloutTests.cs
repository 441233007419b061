using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Two clusters go from a released version to this one and back. Only one of them turns on <c>AddGossipPlacement</c>.</summary>
[Long]
public sealed class PlacementRolloutTests(ITestOutputHelper output)
{
    /// <summary>A drain gets only half of the time to stop, which a busy machine can use up. Released silos log the former wording.</summary>
    private const string HasMoved =
        @"The drain of this silo has (finished|ended): [1-9]\d* moved|timed out \(grains moved: [1-9]\d*\)|has run out of time after [1-9]\d* grains";

    private static readonly Release Plain = new Release(ChosenIn.Code).Choose(Call.RedisClustering).Choose(Call.RedisStorage).Add(Call.AddGossip);
    private static readonly Release Draining = Plain.Add(Call.GossipPlacement).Set("Placement:DrainOnStop", "true").Set("Gossip:AllowLeaveRequests", "true");

    [Fact(Explicit = true)]
    public Task Rollout_from_0_5_and_back_fails_calls_only_as_the_control_does() => CompareAsync("b48185ed", PlayFromNoPlacementAsync);

    [Fact(Explicit = true)]
    public Task Rollout_from_0_6_and_back_fails_calls_only_as_the_control_does() => CompareAsync("5d15f8a9", PlayFromOldDrainsAsync);

    private static async Task<string[]> PlayControlAsync(ShopSite site, string program)
    {
        var released = Plain with { Program = program };
        var cluster = await CallingCluster.StartAsync(site, released);
        await cluster.ReplaceAsync(.., Plain);
        await cluster.ReplaceAsync(.., released);
        return await cluster.FinishAsync();
    }

    private static async Task<string[]> PlayFromNoPlacementAsync(ShopSite site, string program)
    {
        var released = Plain with { Program = program };
        var cluster = await CallingCluster.StartAsync(site, released);
        var silos = cluster.Silos;

        // The last silo is still of 0.5. It takes no order, and ignores cordons and rules.
        await cluster.ReplaceAsync(..2, Draining);
        await silos.WaitForHealthAsync();
        await silos[0].WaitForAsync(Verb.PlaceGrainsByKey, silos[..2].ListAddresses());
        Assert.Contains("AddGossipPlacement", await silos[0].AskAsync(Verb.Cordon, silos[2].Address), StringComparison.Ordinal);
        Assert.Equal(ShopProtocol.Done, await silos[1].AskAsync(Verb.Cordon, silos[0].Address));
        await silos[..2].ExpectAsync(Verb.PlaceGrains, silos[1..].ListAddresses());
        await silos[2].ExpectAsync(Verb.PlaceGrainsByKey, silos.ListAddresses());

        await cluster.ReplaceAsync(2.., Draining);
        await silos.WaitForHealthAsync();
        await silos.ExpectAsync(Verb.PlaceGrainsByKey, silos[1].Address);

        await GoBackAsync(cluster, released);
        return await cluster.FinishAsync();
    }

    private static async Task<string[]> PlayFromOldDrainsAsync(ShopSite site, string program)
    {
        var released = Draining with { Program = program };
        var cluster = await CallingCluster.StartAsync(site, released);

        // A silo of 0.6 migrates its grains to any silo, so the last one sends them all to this version.
        var logs = await ReplaceAllAsync(cluster, Draining);
        Assert.All(logs, static log => Assert.Matches(HasMoved, log));

        await GoBackAsync(cluster, released);
        return await cluster.FinishAsync();
    }

    /// <summary>States migrate only to silos of this version, and the last silo finds none.</summary>
    private static async Task GoBackAsync(CallingCluster cluster, Release released)
    {
        var logs = await ReplaceAllAsync(cluster, released);
        Assert.All(logs[..^1], static log => Assert.Matches(HasMoved, log));
        Assert.DoesNotMatch(HasMoved, logs[^1]);
    }

    /// <summary>Returns the logs of the processes that have stopped.</summary>
    private static async Task<string[]> ReplaceAllAsync(CallingCluster cluster, Release release)
    {
        var stopping = Array.ConvertAll(cluster.Silos, static silo => silo.Process);
        await cluster.ReplaceAsync(.., release);
        return Array.ConvertAll(stopping, static process => process.Output);
    }

    private async Task CompareAsync(string commit, Func<ShopSite, string, Task<string[]>> playOurs)
    {
        await using var ourSite = await ShopSite.CreateAsync("ours");
        await using var controlSite = await ShopSite.CreateAsync("control");
        var program = await ReleasedSource.BuildAsync(commit, "Gossip.SiloProgram");

        var failures = await Task.WhenAll(playOurs(ourSite, program), PlayControlAsync(controlSite, program));

        var ours = failures[0];
        var control = failures[1];
        var summary = $"Failed calls: {CallFailures.Summarize(ours)}. In the control: {CallFailures.Summarize(control)}.";
        output.WriteLine(summary);
        var unexplained = CallFailures.FindUnexplained(ours, control).ToList();
        Assert.True(unexplained.Count == 0, $"{summary} The control does not explain these:\n{string.Join('\n', unexplained)}");
    }
}
