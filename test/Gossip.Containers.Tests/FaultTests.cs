using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Node;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests five nodes that use the table while one is killed. <see cref="SoakTests"/> plays the other faults of containers.</summary>
[Real]
public sealed class FaultTests(NodeImage image) : ContainerTest(image)
{
    private const int Nodes = 5;

    [Fact]
    [Full]
    public async Task Killed_node_is_declared_dead_and_rejoins_at_old_or_new_address()
    {
        var cluster = await StartAsync(Nodes);
        await TableUse.BeginAsync(cluster.Nodes);
        var victim = await FindAsync(cluster, static report => report.Table.IsInCharge);
        await victim.KillAsync(Token);
        await cluster.AwaitAllSeeAllAsync();
        await TableUse.AwaitCommitsAsync([.. cluster.Running]);

        await victim.StartAsync(Token);
        await cluster.AwaitAllSeeAllAsync();

        // The container returns with its name and another address, because a new container has the old address.
        var address = (await victim.TryReportAsync(Token))!.Address;
        await victim.RemoveAsync(Token);
        await cluster.AddAsync();
        await victim.RunAsync(Token);
        await cluster.AwaitAllSeeAllAsync();
        Assert.NotEqual(address, (await victim.TryReportAsync(Token))!.Address);

        await TableUse.BeginAsync([victim]);
        await TableUse.AwaitCommitsAsync([victim]);
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }

    private static async Task<NodeContainer> FindAsync(ContainerCluster cluster, Predicate<NodeReport> condition)
    {
        while (true)
        {
            foreach (var node in cluster.Nodes)
            {
                if (await node.TryReportAsync(Token) is { } report && condition(report))
                {
                    return node;
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), Token);
        }
    }
}
