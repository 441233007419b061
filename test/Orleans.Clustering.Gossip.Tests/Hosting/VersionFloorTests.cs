using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.GrainDirectory;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class VersionFloorTests
{
    [Theory]
    [InlineData(false, TableVersionFloor.None)]
    [InlineData(true, TableVersionFloor.Clock)]
    public void Versions_follow_the_clock_beside_a_grain_directory_that_may_outlive_the_silos(bool hasDirectory, TableVersionFloor expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(static silo => silo.UseGossipClustering());
        if (hasDirectory)
        {
            builder.Services.AddKeyedSingleton<IGrainDirectory>("redis", static (_, _) => throw new NotSupportedException());
        }

        using var services = builder.Services.BuildServiceProvider();

        Assert.Equal(expected, services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value.Table!.VersionFloor);
    }
}
