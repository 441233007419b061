using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class StartingSiloTests
{
    /// <summary>An only voter shares its vote by that sign. The world's script <c>second-killed</c> shows what depends on it.</summary>
    [Fact]
    public async Task Silo_may_fail_to_start_until_its_startup_tasks_have_ended()
    {
        var (node, mayFail) = ((GossipNode?)null, false);

        await using var cluster = await SiloCluster.StartAloneAsync(silo => silo.AddStartupTask(async (services, token) =>
        {
            node = services.GetRequiredService<GossipNode>();
            await node.WatchAsync(token).FirstAsync(_ => !SiloMetadata.IsPaused(node.View.Local), token);
            mayFail = SiloMetadata.MayFailToStart(node.View.Local);
        }));

        Assert.True(mayFail);
        Assert.False(SiloMetadata.MayFailToStart(node!.View.Local));
    }
}
