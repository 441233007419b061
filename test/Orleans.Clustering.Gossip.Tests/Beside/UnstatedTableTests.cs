using Gossip.Tests.Node;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos with a provider, whose only call to this library may be <c>UseGossipTagsAsSiloMetadata</c>.</summary>
[Real]
public sealed class UnstatedTableTests : IAsyncDisposable
{
    private readonly DatabaseCluster _cluster = new(Database.Redis);

    [Fact]
    public async Task Silo_that_may_have_run_on_our_table_is_refused_with_both_remedies()
    {
        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => _cluster.AddSiloAsync(static silo => WithSeed(Tags(silo))));

        Assert.Matches(@"UseGossipClustering\(\).*AddGossip\(\)", error.Message);
    }

    [Fact]
    public async Task Silo_without_seeds_or_with_a_stated_choice_runs_on_its_provider()
    {
        var plain = await _cluster.AddSiloAsync();
        var withoutSeeds = await _cluster.AddSiloAsync(static silo => Tags(silo));
        var stated = await _cluster.AddSiloAsync(static silo => WithSeed(Tags(silo).AddGossip()));

        Assert.All([withoutSeeds, stated], silo => Assert.Equal(SiloStatus.Active, silo.Membership().GetSiloStatus(plain.Address())));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static ISiloBuilder Tags(ISiloBuilder silo) => silo.UseGossipTagsAsSiloMetadata("web");

    private static ISiloBuilder WithSeed(ISiloBuilder silo) => silo.Configure<GossipClusteringOptions>(static options =>
    {
        options.BindAddress = LocalCluster.NewAddress();
        options.Seeds.Add(options.BindAddress);
    });
}
