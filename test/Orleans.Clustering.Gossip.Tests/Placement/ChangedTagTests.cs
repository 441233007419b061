using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Two releases of a grain class run side by side. Whichever manifest Orleans finds first, it is the wrong one for one of the silos.</summary>
[Real]
public sealed class ChangedTagTests
{
    [Theory]
    [InlineData(null, new[] { 0, 1 })] // an added or a removed attribute
    [InlineData("video", new[] { 0 })]
    public async Task Each_silo_places_by_the_tag_of_its_own_release(string? otherTag, int[] expected)
    {
        await using var cluster = new PlacementCluster();
        await cluster.StartAsync(1, silo => UseRelease(silo, "gpu"));
        await cluster.StartAsync(1, silo => UseRelease(silo, otherTag));
        await cluster.TagAsync(0, "video");
        await cluster.TagAsync(1, "gpu");

        Assert.Equal([1], await cluster.FindAsync(cluster.New<PlainTally>(50, caller: 0)));
        Assert.Equal(expected, await cluster.FindAsync(cluster.New<PlainTally>(50, caller: 1)));
    }

    private static void UseRelease(ISiloBuilder silo, string? tag) => silo.Services
        .AddSingleton<PlacementStrategy, RandomPlacement>()
        .AddSingleton<IGrainPropertiesProvider>(services => new Release(services, tag));

    private sealed class Release(IServiceProvider services, string? tag) : IGrainPropertiesProvider
    {
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
        {
            if (grainClass == typeof(PlainTally) && tag is not null)
            {
                new RequireTagStrategy([tag], order: 0).PopulateGrainProperties(services, grainClass, grainType, properties);
            }
        }
    }
}
