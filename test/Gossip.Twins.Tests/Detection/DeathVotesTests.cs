using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Tests what docs/orleans/failures.md promises of the <c>DeathVotes</c> that it recommends, with real silos.</summary>
[Long]
public sealed class DeathVotesTests
{
    private const int LeastMbit = 10;

    /// <summary>The networks that docs/orleans/production.md supports.</summary>
    private static readonly LinkQuality[] Networks = [new(RoundTripMs: 250), new(RoundTripMs: 100, LossPercent: 5), new(LossPercent: 10), new(Mbit: LeastMbit)];

    private static readonly TimeSpan SceneLength = TimeSpan.FromSeconds(30);

    public static TheoryData<string> Ways => [nameof(Way.Alone), nameof(Way.Beside)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Manual_recommends_the_tested_value() =>
        Assert.Contains(
            $"\"DeathVotes\": \"{DetectionSetup.Recommended.Name}\"",
            RepositoryFile.Read("docs", "orleans", "failures.md"),
            StringComparison.Ordinal);

    [Theory(Explicit = true)]
    [MemberData(nameof(Ways))]
    public async Task Supported_networks_cost_no_silo(string way)
    {
        await using var site = await StartAsync("networks", way, silos: 3);
        await using var links = await SlowLinks.InsertAsync(site.Cluster.Network);
        foreach (var network in Networks)
        {
            await links.SetAsync(network, site.Cluster.Silos.Select(static silo => silo.Machine));
            var isFlooded = network.Mbit == LeastMbit;
            await site.Cluster.SendToAllAsync(Command.Upload, isFlooded ? (int)SceneLength.TotalSeconds : 0);
            await Task.Delay(SceneLength, Token);

            // The packets must really take the slow links, and the uploads must fill at least one of those.
            var mbit = links.TakeBytes() * 8 / 1e6 / SceneLength.TotalSeconds;
            Assert.True(mbit > (isFlooded ? LeastMbit : 0), $"The links have carried only {mbit:0.0} Mbit/s.");
            await site.AssertNoHarmAsync($"on {network}, with {mbit:0.0} Mbit/s, and packets up to {links.WorstLag.TotalSeconds:0.0} s late");
        }
    }

    [Theory(Explicit = true)]
    [MemberData(nameof(Ways))]
    public async Task Stalled_silo_and_short_partition_cost_no_silo(string way)
    {
        await using var site = await StartAsync("stalls", way, silos: 3);
        Fault[] faults = [new(FaultKind.BlockThreads, 20), new(FaultKind.Pause, 20, 1), new(FaultKind.Cut, 3, 2), new(FaultKind.Freeze, 3)];
        foreach (var fault in faults)
        {
            await new FaultPlayer(site.Cluster, fault).PlayAsync();
            await site.AssertNoHarmAsync($"after {fault}");
        }
    }

    [Theory(Explicit = true)]
    [MemberData(nameof(Ways))]
    public async Task Busy_cores_and_a_rolling_update_cost_no_silo(string way)
    {
        await using var site = await StartAsync("busy", way, silos: 3);
        var cluster = site.Cluster;
        for (var core = 0; core < Environment.ProcessorCount; core++)
        {
            await cluster.Network.Router.StartAsync("busy", ["sh", "-c", "while :; do :; done"]);
        }

        await Task.Delay(SceneLength, Token);
        await site.AssertNoHarmAsync("beside a busy loop on each core");

        // As with pods, each old address goes with its silo.
        foreach (var old in cluster.Silos)
        {
            await cluster.StartAsync(Role.Silo, await cluster.AddSiloMachineAsync(), seeds: cluster.Silos.Select(static silo => silo.Machine));
            await Recovery.WaitForViewsAsync(cluster);
            await old.EndAsync("TERM");
            await old.Machine.RunAsync("ip", "address", "flush", "dev", "eth0");
        }

        await site.AssertNoHarmAsync("during a rolling update beside them");
    }

    [Theory(Explicit = true)]
    [MemberData(nameof(Ways))]
    public async Task Ten_silos_that_start_at_once_cost_no_silo(string way)
    {
        await using var site = await StartAsync("ten", way, silos: 10);

        await site.AssertNoHarmAsync("while ten silos start");
    }

    /// <summary>Five silos have three voters, so one of the two lost machines has no vote. With two voters, the majority would be lost.</summary>
    [Theory(Explicit = true)]
    [MemberData(nameof(Ways))]
    public async Task Two_lost_machines_of_five_with_the_coordinator_are_found_by_death_votes(string way)
    {
        await using var site = await StartAsync("two-of-five", way, silos: 5);
        var silos = site.Cluster.Silos;
        await Recovery.WaitAsync(() => silos.Any(IsCoordinatorOrBeside) ? null : "no silo is the coordinator");

        await AssertDeathVotesHealAsync(site, silos.First(IsCoordinatorOrBeside), silos.Last(static silo => silo.View!.Voting is not { IsVoter: true }));
    }

    [Fact(Explicit = true)]
    public async Task Lost_coordinator_is_found_by_death_votes()
    {
        await using var site = await StartAsync("coordinator", nameof(Way.Alone), silos: 3);
        await Recovery.WaitAsync(() => site.Cluster.Silos.Any(IsCoordinatorOrBeside) ? null : "no silo is the coordinator");

        await AssertDeathVotesHealAsync(site, site.Cluster.Silos.First(IsCoordinatorOrBeside));
    }

    /// <summary>The values are the manual's. The coordinator is the hardest case, because it loses its majority by its own reads.</summary>
    [Theory(Explicit = true)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Isolated_silo_exits_before_the_others_take_over_its_grains(bool isCoordinator)
    {
        var block = RepositoryFile.Read("docs", "orleans", "failures.md").Split("## Stopping an isolated silo")[1].Split("```json")[1].Split("```")[0];
        var pair = JsonElement.Parse(block).GetProperty("Gossip").EnumerateObject().Select(static option => $"--Gossip:{option.Name}={option.Value}");
        await using var site = await StartAsync($"isolated-{isCoordinator}", nameof(Way.Alone), silos: 3, new DetectionSetup("pair", [.. pair]));
        var cluster = site.Cluster;
        await Recovery.WaitAsync(() => cluster.Silos.Any(IsCoordinatorOrBeside) ? null : "no silo is the coordinator");
        var victim = cluster.Silos.First(silo => IsCoordinatorOrBeside(silo) == isCoordinator);
        await site.GiveGrainsToAsync(victim);
        var grains = victim.View!.Activations.Select(static activation => activation.Grain).ToList();

        var start = Protocol.Now;
        victim.Retire();
        await Firewall.IsolateAsync(cluster.Network.Router, victim.Machine);
        await victim.Process.WaitForExitAsync();
        var exit = Protocol.Now;
        await Recovery.WaitForGrainsAsync(cluster, exit);

        var successors = cluster.Silos.SelectMany(static silo => silo.View!.Activations).Where(activation => grains.Contains(activation.Grain));
        var takeover = successors.Min(static activation => activation.First);
        site.Print($"exit after {(exit - start).TotalSeconds:0.0} s, first grain elsewhere after {(takeover - start).TotalSeconds:0.0} s");
        Assert.True(exit < takeover, $"A grain was activated {(exit - takeover).TotalSeconds:0.0} s before the isolated silo's exit.");
        AssertFoundByDeathVotes(cluster, victim);
    }

    private static bool IsCoordinatorOrBeside(AppProcess silo) => silo.View!.Voting is null or { IsCoordinator: true };

    private static async Task<DetectionSite> StartAsync(string name, string way, int silos, DetectionSetup? setup = null)
    {
        var scene = new TwinScene(Enum.Parse<Way>(way), silos, NetworkKind.Plain, []) { Detection = setup ?? DetectionSetup.Recommended };
        var site = new DetectionSite($"{name}-{way}", scene);
        try
        {
            await site.StartAsync();
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    private static async Task AssertDeathVotesHealAsync(DetectionSite site, params AppProcess[] victims)
    {
        await site.GiveGrainsToAsync(victims[0]);

        var healing = await site.LoseAsync(victims);

        site.Print(healing.ToString());
        Assert.All(victims, victim => AssertFoundByDeathVotes(site.Cluster, victim));

        // A call that waits for its timeout, or a client that waits for its next list of gateways, would need at least this long.
        Assert.InRange(healing.Silos, TimeSpan.Zero, TimeSpan.FromSeconds(29));
        Assert.InRange(healing.Clients, TimeSpan.Zero, TimeSpan.FromSeconds(29));
        await site.AssertNoHarmAsync("to the others");
    }

    private static void AssertFoundByDeathVotes(TwinCluster cluster, AppProcess victim) => Assert.Contains(
        cluster.Silos.SelectMany(static silo => silo.DeathRequests),
        request => request.Line.Contains(victim.View!.Address, StringComparison.Ordinal) && request.Line.Contains("DeathVotes", StringComparison.Ordinal));
}
