using System.Net;
using Gossip;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class DefaultTimeoutTests
{
    [Theory]
    [InlineData(3000, 5000)]
    [InlineData(5000, 5000)]
    [InlineData(6000, 5400)]
    [InlineData(30_000, 29_000)]
    public void Timeout_follows_Orleans_down_to_five_seconds(int responseMilliseconds, int expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseGossipClustering().ConfigureEndpoints(IPAddress.Loopback, 11111, 30000)
            .Configure<SiloMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromMilliseconds(responseMilliseconds)));
        using var host = builder.Build();

        Assert.Equal(TimeSpan.FromMilliseconds(expected), host.Get<IMessageHost>().DefaultTimeout);
    }
}
