using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests Orleans silos in containers while grains are called.</summary>
[Real]
public sealed class SiloTests(NodeImage image) : ContainerTest(image)
{
    private const int Silos = 3;

    [Fact]
    public async Task Grains_survive_silo_restarts_and_stay_activated_once()
    {
        var cluster = await StartAsync(Silos, static builder => builder
            .WithEnvironment("Silo", "true")
            .WithEnvironment("Gossip__ClusterName", "containers")
            .WithEnvironment("Orleans__ClusterId", "containers")
            .WithEnvironment("Orleans__ServiceId", "containers"));
        await AwaitActiveAsync(cluster);
        var calls = GrainCalls.Begin(cluster);
        foreach (var silo in cluster.Nodes)
        {
            await silo.StopAsync(Token);
            await AwaitActiveAsync(cluster);
            await silo.StartAsync(Token);
            await AwaitActiveAsync(cluster);
        }

        await cluster.Nodes[0].KillAsync(Token);
        await AwaitActiveAsync(cluster);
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
