using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests five nodes that use the table while packets between some of them are dropped.</summary>
[Real]
public sealed class PartitionTests(NodeImage image) : ContainerTest(image)
{
    private const int Nodes = 5;
    private const int Seats = 3;

    [Fact]
    [Full]
    public async Task Majority_keeps_the_table_in_a_partition_and_both_sides_rejoin()
    {
        var cluster = await StartCutAsync();
        var small = await ChooseAsync(cluster);
        var large = cluster.Nodes.Except(small).ToArray();
        await PacketFilter.CutAsync(small, large);
        await ContainerCluster.AwaitAsync(
            small, report => ContainerCluster.Alive(report).SequenceEqual(small.Select(static node => node.Name).Order(StringComparer.Ordinal)));
        await ContainerCluster.AwaitAllSeeAsync(large);
        await TableUse.AwaitCommitsAsync(large);

        await PacketFilter.HealAsync(cluster.Nodes);
        await cluster.AwaitAllSeeAllAsync();
        await TableUse.AwaitCommitsAsync(cluster.Nodes);
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }

    /// <summary>
    /// Chooses one voter, the coordinator if there is one, and a node that does not vote. Three of five vote, so the larger side keeps a majority.
    /// </summary>
    private static async Task<NodeContainer[]> ChooseAsync(ContainerCluster cluster)
    {
        var reports = await Task.WhenAll(cluster.Nodes.Select(static node => node.TryReportAsync(Token)));
        var seated = cluster.Nodes.Zip(reports)
            .Where(static pair => pair.Second!.Table.HasSeat)
            .OrderByDescending(static pair => pair.Second!.Table.IsInCharge)
            .Select(static pair => pair.First)
            .ToArray();
        Assert.Equal(Seats, seated.Length);
        return [seated[0], cluster.Nodes.Except(seated).First()];
    }

    private async Task<ContainerCluster> StartCutAsync()
    {
        var cluster = await StartAsync(Nodes);
        var obstacle = await PacketFilter.FindObstacleAsync();
        Skipping.Unless(obstacle is null, $"Packets cannot be dropped here: {obstacle}");
        await ContainerCluster.AwaitAsync(cluster.Nodes, static report => report.Table.Acceptors == Seats);
        await TableUse.BeginAsync(cluster.Nodes);
        return cluster;
    }
}
