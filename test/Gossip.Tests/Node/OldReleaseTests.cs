using Gossip.Hosting;
using Gossip.Swim;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Nodes that announce the features of other releases.</summary>
[Virtual]
public sealed class OldReleaseTests
{
    private const NodeFeatures Of013 = (NodeFeatures)0xFFF;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_of_0_14_joins()
    {
        await using var cluster = new LocalCluster();
        var ours = await cluster.AddAsync();
        await cluster.AddAsync(static options => options.Features = NodeFeatures.Required);
        await cluster.FormedAsync();

        Assert.Equal(HealthStatus.Healthy, (await new GossipHealthCheck(ours).CheckHealthAsync(new(), Token)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Join_with_a_node_of_0_13_fails_and_names_the_update(bool isHostOld)
    {
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAsync(options => options.Features = isHostOld ? Of013 : NodeFeatures.All);
        await using var newcomer = await GossipNode.StartAsync(
            cluster.Options(options =>
            {
                options.Seeds.Clear();
                options.Features = isHostOld ? NodeFeatures.All : Of013;
            }),
            cancellationToken: Token);

        var result = Assert.Single(await newcomer.JoinAsync([LocalCluster.Address(host)], Token));

        Assert.Contains("to 0.14 first", result.Error?.Message, StringComparison.Ordinal);
        Assert.Single(newcomer.View.Members);
    }
}
