using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A change of the clustering provider never makes two clusters in silence.</summary>
[Real]
public sealed class SplitBrainGuardTests
{
    [Theory]
    [InlineData(Database.Redis)]
    [InlineData(Database.PostgreSql)]
    public async Task Provider_changes_only_after_all_silos_have_stopped(string database)
    {
        await using var cluster = new DatabaseCluster(database);
        var old = await cluster.AddSiloAsync();

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => cluster.AddSiloAsync(Replace));
        Assert.All([$"{old.Address().Endpoint}", "AddGossip()", "stop all silos"], text => Assert.Contains(text, refused.Message, StringComparison.Ordinal));

        var (table, crashed) = (old.Get<IMembershipTable>(), Entries.New(SiloStatus.Joining));
        (crashed.SiloAddress, crashed.IAmAliveTime) = (SiloAddress.New(cluster.Address, 1, 1), DateTime.UtcNow.AddMinutes(-2));
        Assert.True(await table.InsertRow(crashed, (await table.ReadAll()).Version.Next()));
        await cluster.StopAsync(old);
        var replaced = await cluster.AddSiloAsync(Replace);
        Assert.IsType<GossipMembershipTable>(replaced.Get<IMembershipTable>());
        Assert.Contains(cluster.Warnings.Lines, static line => line.Contains("replaces another clustering provider", StringComparison.Ordinal));

        var seed = $"{replaced.Get<GossipNode>().View.Local.Address}";
        var back = await Assert.ThrowsAsync<OrleansConfigurationException>(() => cluster.AddSiloAsync(silo => silo.AddGossip(options =>
        {
            options.Seeds.Add(seed);
            options.Profile = GossipProfile.Wan; // more time for the join
        })));
        Assert.Contains("a different membership table", back.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_provider_prevents_the_start()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => cluster.AddSiloAsync(silo => Replace(silo.UseRedisClustering($"{cluster.Address}:1,connectTimeout=100,connectRetry=0"))));

        Assert.Contains("could not be read", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Development_clustering_and_a_table_that_was_never_created_are_replaced()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);

        var silo = await cluster.AddSiloAsync(silo => Replace(silo.UseDevelopmentClustering(new System.Net.IPEndPoint(cluster.Address, 1))));

        Assert.IsType<GossipMembershipTable>(silo.Get<IMembershipTable>());
    }

    private static void Replace(ISiloBuilder silo) => silo.UseGossipClustering(static options => options.BindAddress = "127.0.0.1:0");
}
