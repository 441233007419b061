using Gossip.Engine;
using Gossip.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Nodes that announce the features of other releases.</summary>
[Virtual]
public sealed class OldReleaseTests
{
    private const NodeFeatures Of09 = NodeFeatures.Required & ~NodeFeatures.AgreementBypass;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_of_0_12_joins_and_only_ours_announces_its_release()
    {
        await using var cluster = new LocalCluster();
        var ours = await cluster.AddAsync();
        var released = await cluster.AddAsync(static options => options.Features = NodeFeatures.Required);
        await cluster.FormedAsync();

        Assert.Contains("release-0.13", released.View.Find(ours.Id)!.Features);
        Assert.DoesNotContain("release-0.13", ours.View.Find(released.Id)!.Features);
        Assert.Equal(HealthStatus.Healthy, (await new GossipHealthCheck(ours).CheckHealthAsync(new(), Token)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Join_with_a_node_of_0_9_fails_and_names_the_update(bool isHostOld)
    {
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAsync(options => options.Features = isHostOld ? Of09 : NodeFeatures.All);
        await using var newcomer = await GossipNode.StartAsync(
            cluster.Options(options =>
            {
                options.Seeds.Clear();
                options.Features = isHostOld ? NodeFeatures.All : Of09;
            }),
            cancellationToken: Token);

        var result = Assert.Single(await newcomer.JoinAsync([LocalCluster.Address(host)], Token));

        Assert.Contains("to 0.12 first", result.Error?.Message, StringComparison.Ordinal);
        Assert.Single(newcomer.View.Members);
    }
}
