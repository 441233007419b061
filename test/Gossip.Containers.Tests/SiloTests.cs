using System.Diagnostics;
using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests Orleans silos in containers while grains are called, and send messages by tag.</summary>
[Real]
public sealed class SiloTests(NodeImage image) : ContainerTest(image)
{
    private const int Silos = 3;
    private const string Even = ContainerCluster.EvenTag;

    [Fact]
    public async Task Grains_and_messages_by_tag_survive_restarts_a_kill_and_a_partition()
    {
        var cluster = await StartAsync(Silos, static builder => builder
            .WithEnvironment("Silo", "true")
            .WithEnvironment("Gossip__ClusterName", "containers")
            .WithEnvironment("Orleans__ClusterId", "containers")
            .WithEnvironment("Orleans__ServiceId", "containers"));
        await AwaitActiveAsync(cluster);
        await AssertTagsRouteAsync(cluster);
        var calls = GrainCalls.Begin(cluster);
        foreach (var silo in cluster.Nodes)
        {
            await silo.StopAsync(Token);
            await AwaitActiveAsync(cluster);
            await silo.StartAsync(Token);
            await AwaitActiveAsync(cluster);
        }

        // This also activates the sending grain on each new silo. For a first call, even to a stateless worker, Orleans asks its grain directory, and
        // fails the call if the silo with that part of the directory dies.
        await AssertTagsRouteAsync(cluster);
        await cluster.Nodes[0].KillAsync(Token);
        var detection = MeasureDetectionAsync(cluster);
        await cluster.AssertReachesAsync(cluster.Nodes[1], Even, cluster.Nodes[2]); // without waiting for the detection
        await detection;
        await AwaitActiveAsync(cluster);
        await AssertTagsRouteAsync(cluster);
        await cluster.Nodes[0].StartAsync(Token);
        await AwaitActiveAsync(cluster);
        await calls.EndAsync();

        Assert.True(calls.Answered > calls.Failed, $"{calls.Answered} calls were answered, and {calls.Failed} failed.");
        for (var key = 0; key < GrainCalls.Grains; key++)
        {
            var seen = await Task.WhenAll(cluster.Nodes.Select(silo => silo.TryCallAsync(key, Token)));
            Assert.Single(seen.Distinct());
            Assert.NotNull(seen[0]);
        }

        await AssertTagsRouteAsync(cluster);
        await PartitionAsync(cluster);
    }

    /// <summary>The killed container has taken its address with it. The proof of its end must still come before Orleans' own probes.</summary>
    private static async Task MeasureDetectionAsync(ContainerCluster cluster)
    {
        var sinceKill = Stopwatch.StartNew();
        var survivors = cluster.Running.ToArray();
        await ContainerCluster.AwaitAsync(survivors, static (node, token) => node.TrySilosAsync(token), static silos => silos.Count(static silo => silo.Status == "Active") == 2);
        TestContext.Current.TestOutputHelper!.WriteLine($"The other silos saw the killed one as dead after {sinceKill.Elapsed.TotalSeconds:0.0} s.");

        var logs = await Task.WhenAll(survivors.Select(static silo => silo.ReadLogAsync(Token)));
        Assert.Contains(logs, static log => log.Contains("Its process has ended.", StringComparison.Ordinal));
    }

    /// <summary>Cuts off one of the two silos with the tag. Each side reaches its own, and the cut-off silo ends when it learns of its death.</summary>
    private static async Task PartitionAsync(ContainerCluster cluster)
    {
        var obstacle = await PacketFilter.FindObstacleAsync();
        Skipping.Unless(obstacle is null, $"Packets cannot be dropped here: {obstacle}");
        await ContainerCluster.AwaitAsync(cluster.Nodes, static report => report.Table is { Acceptors: Silos, HasSeat: true, Diagnosis: "" });
        var (tagged, sender, alone) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);

        await PacketFilter.CutAsync([alone], [tagged, sender]);
        await Task.WhenAll(cluster.AssertReachesAsync(sender, Even, tagged), cluster.AssertReachesAsync(alone, Even, alone));
        await ContainerCluster.AwaitAsync([tagged, sender], static (node, token) => node.TrySilosAsync(token), static silos => silos.Count(static silo => silo.Status == "Active") == 2);
        await cluster.AssertReachesAsync(sender, Even, tagged);

        await PacketFilter.HealAsync(cluster.Nodes);
        await alone.AwaitExitAsync(Token);
        await alone.StartAsync(Token);
        await AwaitActiveAsync(cluster);
        await AssertTagsRouteAsync(cluster);
    }

    /// <summary>A grain on each running silo reaches exactly the running silos with the tag, whether or not its own has it.</summary>
    private static async Task AssertTagsRouteAsync(ContainerCluster cluster)
    {
        var tagged = cluster.Nodes.Where(static (silo, index) => silo.IsRunning && int.IsEvenInteger(index)).ToArray();
        await ContainerCluster.AwaitAsync([.. cluster.Running], report => report.Members
            .Where(static member => member.State is not ("Dead" or "Left") && member.Tags.Contains(Even))
            .Select(static member => member.Name).Order(StringComparer.Ordinal).SequenceEqual(tagged.Select(static silo => silo.Name)));
        foreach (var sender in cluster.Running)
        {
            Assert.Equal(0, await cluster.AssertReachesAsync(sender, Even, tagged));
        }
    }

    /// <summary>Waits until each running silo believes that exactly the running ones are active, and then until every grain answers through each.</summary>
    private static async Task AwaitActiveAsync(ContainerCluster cluster)
    {
        var running = cluster.Running.ToArray();
        await ContainerCluster.AwaitAsync(running, static (node, token) => node.TrySilosAsync(token), silos => silos.Count(static silo => silo.Status == "Active") == running.Length);
        foreach (var key in Enumerable.Range(0, GrainCalls.Grains))
        {
            await ContainerCluster.AwaitAsync(running, (node, token) => node.TryCallAsync(key, token), static answer => answer is not null);
        }
    }
}
