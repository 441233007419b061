using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Two clusters go from the last release to this one and back. Only one of them turns on <c>AddGossipPlacement</c>.</summary>
[Long]
public sealed class PlacementRolloutTests(ITestOutputHelper output)
{
    /// <summary>A drain gets only half of the time to stop, which a busy machine can use up.</summary>
    private const string HasMoved = @"The drain of this silo has finished: [1-9]\d* moved|timed out \(grains moved: [1-9]\d*\)";

    private static readonly Release Plain = new Release(ChosenIn.Code).Choose(Call.RedisClustering).Choose(Call.RedisStorage).Add(Call.AddGossip);
    private static readonly Release Draining = Plain.Add(Call.GossipPlacement).Set("Placement:DrainOnStop", "true").Set("Gossip:AllowLeaveRequests", "true")
        .Set("Placement:DrainOnStopTimeout", "00:00:15"); // on a busy machine, no grain moves within the default of 3 s

    [Fact(Explicit = true)]
    public async Task Rollout_and_rollback_fail_calls_only_as_the_control_does()
    {
        await using var ourSite = await ShopSite.CreateAsync("ours");
        await using var controlSite = await ShopSite.CreateAsync("control");
        var program = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram");

        var failures = await Task.WhenAll(PlayWithDrainsAsync(ourSite, program), PlayControlAsync(controlSite, program));

        var ours = failures[0];
        var control = failures[1];
        var summary = $"Failed calls: {CallFailures.Summarize(ours)}. In the control: {CallFailures.Summarize(control)}.";
        output.WriteLine(summary);
        var unexplained = CallFailures.FindUnexplained(ours, control).ToList();
        Assert.True(unexplained.Count == 0, $"{summary} The control does not explain these:\n{string.Join('\n', unexplained)}");
    }

    private static async Task<string[]> PlayControlAsync(ShopSite site, string program)
    {
        var released = Plain with { Program = program };
        var cluster = await CallingCluster.StartAsync(site, released);
        await cluster.ReplaceAsync(.., Plain);
        await cluster.ReplaceAsync(.., released);
        return await cluster.FinishAsync();
    }

    private static async Task<string[]> PlayWithDrainsAsync(ShopSite site, string program)
    {
        var released = Draining with { Program = program };
        var cluster = await CallingCluster.StartAsync(site, released);

        foreach (var release in new[] { Draining, released })
        {
            Assert.All(await ReplaceAllAsync(cluster, release), static log => Assert.Matches(HasMoved, log));
        }

        return await cluster.FinishAsync();
    }

    /// <summary>Returns the logs of the processes that have stopped.</summary>
    private static async Task<string[]> ReplaceAllAsync(CallingCluster cluster, Release release)
    {
        var stopping = Array.ConvertAll(cluster.Silos, static silo => silo.Process);
        await cluster.ReplaceAsync(.., release);
        return Array.ConvertAll(stopping, static process => process.Output);
    }
}
