using Orleans.Messaging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class GossipMembershipTableTests
{
    /// <summary>Orleans' default implementation of a member would not pass the cancellation token on.</summary>
    [Theory]
    [InlineData(typeof(GossipMembershipTable), typeof(IMembershipTable))]
    [InlineData(typeof(GossipGatewayListProvider), typeof(IGatewayListProvider))]
    public void Provider_implements_every_member_of_the_newest_interface(Type provider, Type contract) =>
        Assert.All(provider.GetInterfaceMap(contract).TargetMethods, method => Assert.Equal(provider, method.DeclaringType));

    /// <summary>Over several deaths each write counts once.</summary>
    [Fact]
    public async Task Writes_continue_while_coordinators_are_killed()
    {
        const int Deaths = 4;
        await using var cluster = await Providers.StartKillingAsync(nodes: 2);
        var entry = Entries.New();
        Assert.True(await cluster.Table(0).InsertRow(entry, (await cluster.Table(0).ReadAll()).Version.Next()));
        var writes = 1;
        while (cluster.Kills < Deaths)
        {
            var read = await cluster.Table(writes).ReadAll();
            Assert.Equal(writes, read.Version.Version);
            entry.ProxyPort = ++writes;
            Assert.True(await cluster.Table(writes).UpdateRow(entry, Assert.Single(read.Members).Item2, read.Version.Next()));
        }

        var last = await cluster.Table(0).ReadAll();
        Assert.Equal((writes, writes), (last.Version.Version, Assert.Single(last.Members).Item1.ProxyPort));
    }
}
