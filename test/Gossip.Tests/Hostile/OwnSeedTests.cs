using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Tests seed lists that contain the node itself, which is common when all nodes share one list.</summary>
[Real]
public sealed class OwnSeedTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Join_at_the_nodes_own_address_fails_and_says_so(bool keyed)
    {
        await using var tap = new WireTap();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync(options =>
        {
            options.AdvertiseAddress = tap.Address;
            if (keyed)
            {
                options.EncryptionKeys.Add(SealBench.Key);
            }
        });
        tap.LeadTo(node.Runtime.Sockets.LocalEndpoint.ToIPEndPoint());
        var generation = node.Instance.Generation;

        var results = await node.JoinAsync([tap.Address, node.Runtime.Sockets.LocalEndpoint.ToString()], Cancellation);

        Assert.All(results, result => Assert.Equal(JoinFailure.Self, result.Failure));
        Assert.All(results, result => Assert.Contains("it is this node itself", result.Error!.Message, StringComparison.Ordinal));
        Assert.Single(node.View.Members);
        Assert.Equal(MemberState.Alive, node.View.Local.State);
        Assert.Equal(generation, node.Instance.Generation);
    }

    [Fact]
    public async Task Node_with_itself_among_its_seeds_joins_the_others()
    {
        await using var tap = new WireTap();
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAloneAsync();
        var node = await cluster.AddAloneAsync(options =>
        {
            options.AdvertiseAddress = tap.Address;
            options.Seeds.Add(tap.Address);
            options.Seeds.Add(other.Address());
        });
        tap.LeadTo(node.Runtime.Sockets.LocalEndpoint.ToIPEndPoint());

        await other.SeesAsync(node.Id, MemberState.Alive);
        await node.SeesAsync(other.Id, MemberState.Alive);
        Assert.Equal(2, node.View.Members.Length);
    }
}
