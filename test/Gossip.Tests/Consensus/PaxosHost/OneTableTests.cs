using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>A restart creates no second table, and two tables that exist are reported and stay apart.</summary>
[Virtual]
public sealed class OneTableTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("seed", true, 8)]
    [InlineData("seed", false, 200)]
    [InlineData("single", true, 8)]
    [InlineData("single", false, 0)]
    [InlineData("counted", true, 8)]
    [InlineData("tcp", true, 8)]
    public async Task Restarted_seed_rejoins_the_table(string kind, bool isClean, int secondsDown)
    {
        await using var cluster = await MemoryNodes.StartAsync(["a"], Configure, cancellationToken: Token);
        await cluster.AddAsync("b", null, Token);
        await cluster.AddAsync("c", null, Token);
        await cluster.CountAsync("b");
        await cluster.PassAsync(4);
        var table = (await cluster.StatusAsync("b")).Incarnation;

        await (isClean ? cluster.StopAsync("a") : cluster.KillAsync("a"));
        await cluster.PassAsync(secondsDown);
        await cluster.AddAsync("a", null, Token);

        Assert.Equal(2, await cluster.CountAsync("a"));
        Assert.Equal(table, (await cluster.StatusAsync("a")).Incarnation);

        void Configure(GossipOptions options)
        {
            (options.TcpOnly, options.Table!.InitialNodes) = (kind == "tcp", kind == "counted" ? 1 : 0);
            if (kind == "single")
            {
                // The others always have a running seed, which the founder does not know.
                options.Table.Founding = options.NodeId == "a" ? TableFounding.Single : TableFounding.Never;
                options.Seeds.Add(options.BindAddress!);
            }
        }
    }

    [Fact]
    public async Task Tables_that_meet_name_the_same_side_to_stop_until_it_has_stopped()
    {
        await using var cluster = await SplitAsync();
        var address = cluster["a"].View.Local.Endpoint;

        await cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, $"Stop this node's side (the node at {address})");
        await cluster.UntilHealthAsync("b", HealthStatus.Degraded, $"Stop the other side (the node at {address})");
        await cluster.UntilHealthAsync("c", HealthStatus.Degraded, $"Stop the other side (the node at {address})");
        await cluster.PassAsync(40); // the members try their seed again
        Assert.Equal((1, 2), (cluster["a"].View.Present.Count(), cluster["b"].View.Present.Count()));

        await cluster.StopAsync("a");
        await cluster.AddAsync("a", null, Token);
        await cluster.UntilHealthyAsync();
    }

    [Fact]
    public async Task Tables_that_the_application_joins_share_their_members_and_are_reported()
    {
        await using var cluster = await SplitAsync();

        var results = await cluster.RunAsync(cluster["a"].JoinAsync([$"{cluster["b"].View.Local.Endpoint}"], Token), Token);
        await cluster.PassAsync(30);

        Assert.True(results[0].Succeeded);
        Assert.All(cluster.Nodes.Values, static node => Assert.Equal(3, node.View.Present.Count()));
        await cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "Stop this node's side");
        await cluster.UntilHealthAsync("c", HealthStatus.Degraded, "Stop the other side");
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(20, true)]
    [InlineData(20, false)]
    public async Task Node_at_the_port_of_another_clusters_dead_member_merges_nothing(int secondsDead, bool hasTable)
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var other = await cluster.AddAsync("x", static options => SetSeed(options, options.BindAddress!), Token);
        await cluster.CountAsync("x");
        await cluster.KillAsync("c");
        await cluster.PassAsync(secondsDead);

        await cluster.AddAsync("c", options => SetSeed(options, $"{other.View.Local.Endpoint}", hasTable), Token);
        await cluster.PassAsync(45);

        Assert.Equal(["a", "b"], cluster["a"].View.Present.Select(static member => member.Name).Order());
        Assert.Equal(["c", "x"], other.View.Members.Select(static member => member.Name).Order());
        if (hasTable)
        {
            await cluster.KillAsync("c"); // the sides have met only there
            await cluster.PassAsync(25);
            await cluster.UntilHealthAsync("x", HealthStatus.Unhealthy, "Stop this node's side");
            await cluster.UntilHealthAsync("b", HealthStatus.Degraded, "Stop the other side");
        }

        static void SetSeed(GossipOptions options, string seed, bool hasTable = true)
        {
            options.Seeds.Clear();
            options.Seeds.Add(seed);
            options.Table = hasTable ? options.Table : null;
        }
    }

    /// <summary>Restarts the only seed while no member can reach it, so that it creates a table, and then heals the network.</summary>
    private static async Task<GossipTestCluster> SplitAsync()
    {
        var cluster = await MemoryNodes.StartAsync("a");
        await cluster.AddAsync("b", null, Token);
        await cluster.AddAsync("c", null, Token);
        await cluster.PassAsync(4);
        await cluster.StopAsync("a");
        cluster.Cut("a");
        await cluster.AddAsync("a", null, Token);
        await cluster.CountAsync("a");
        cluster.Heal();
        return cluster;
    }
}
