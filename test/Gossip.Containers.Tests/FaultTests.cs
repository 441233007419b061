using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Node;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests five nodes that use the table while some are killed, paused, disconnected or restarted.</summary>
[Real]
public sealed class FaultTests(NodeImage image) : ContainerTest(image)
{
    private const int Nodes = 5;

    [Fact]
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

    [Fact]
    public async Task Paused_node_is_declared_dead_and_rejoins_after_it_resumes()
    {
        var cluster = await StartAsync(Nodes);
        await TableUse.BeginAsync(cluster.Nodes);
        var victim = cluster.Nodes[^1];
        await victim.PauseAsync(Token);
        await cluster.AwaitAllSeeAllAsync();

        await victim.UnpauseAsync(Token);
        await cluster.AwaitAllSeeAllAsync();
        await TableUse.AwaitCommitsAsync(cluster.Nodes);
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }

    [Fact]
    public async Task Disconnected_node_is_declared_dead_and_rejoins_later()
    {
        var cluster = await StartAsync(Nodes);
        await TableUse.BeginAsync(cluster.Nodes);
        var victim = cluster.Nodes[0];
        var others = cluster.Nodes.Skip(1).ToArray();
        await cluster.DisconnectAsync(victim);
        await ContainerCluster.AwaitAllSeeAsync(others);
        await ContainerCluster.AwaitAsync([victim], report => ContainerCluster.Alive(report).SequenceEqual([victim.Name]));

        await cluster.ConnectAsync(victim);
        await cluster.AwaitAllSeeAllAsync();
        await TableUse.AwaitCommitsAsync(cluster.Nodes);
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }

    [Fact]
    public async Task Rolling_restart_keeps_the_cluster_and_its_table_working()
    {
        var cluster = await StartAsync(Nodes);
        await TableUse.BeginAsync(cluster.Nodes);
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync(Token);
            await cluster.AwaitAllSeeAllAsync();
            await node.StartAsync(Token);
            await cluster.AwaitAllSeeAllAsync();
            await TableUse.BeginAsync([node]);
            await TableUse.AwaitCommitsAsync(cluster.Nodes);
        }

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
