using DotNet.Testcontainers.Builders;
using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests containers whose DNS name lists them all, as that of a Compose service does.</summary>
[Real]
public sealed class ListedContainerTests(NodeImage image) : ContainerTest(image)
{
    [Fact]
    [Full]
    public async Task Table_heals_without_a_person_when_two_of_three_containers_are_gone()
    {
        var cluster = await StartAsync(3, TrustList);
        await ContainerCluster.AwaitAsync(cluster.Nodes, static report => report.Table is { Acceptors: 3, HasSeat: true, Diagnosis: "" });

        await Task.WhenAll(cluster.Nodes.Take(2).Select(static node => node.KillAsync(Token)));

        await ContainerCluster.AwaitAsync([cluster.Nodes[2]], static report => report.Table is { Acceptors: 1, HasSeat: true, Diagnosis: "" });
        Assert.Contains("table was recovered: ", await cluster.Nodes[2].ReadLogAsync(Token), StringComparison.Ordinal);
    }

    private static ContainerBuilder TrustList(ContainerBuilder builder) => builder
        .WithEnvironment("Gossip__SeedsListAllNodes", "true")
        .WithEnvironment("Gossip__Table__Founding", "Seeds")
        .WithEnvironment("Gossip__Table__InitialNodes", "0");
}
