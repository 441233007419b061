using System.Net;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace Gossip.Tool.Tests;

public sealed class LocalSiloTests
{
    [Theory]
    [InlineData("ClusterId=shop", "10.0.0.10:11511 10.0.0.9:11511 10.0.0.1:11111", "10.0.0.9:11511")]
    [InlineData("ClusterId=shop", "10.0.0.9:11511 127.0.0.1:11512", null)]
    [InlineData("ClusterId=shop", "10.0.0.9:11512", null)]
    [InlineData("Clustering:ProviderType=Gossip", "10.0.0.9:11511", null)]
    [InlineData("Endpoints:SiloPort=2000", "127.0.0.1:11511 10.0.0.9:2400", "10.0.0.9:2400")]
    [InlineData("Endpoints:SiloPort=65500", "10.0.0.9:65100", "10.0.0.9:65100")]
    [InlineData("Endpoints:SiloPort=11112", "127.0.0.1:11512", null)]
    [InlineData("Endpoints:AdvertisedIPAddress=fd00::9", "10.0.0.9:11511 [fd00::9]:11511", "[fd00::9]:11511")]
    [InlineData("Endpoints:SiloListeningEndpoint=0.0.0.0:2000", "0.0.0.0:2400", "127.0.0.1:2400")]
    public void Seed_is_the_listener_at_the_gossip_port_of_the_silo(string setting, string listeners, string? seed)
    {
        var application = new ConfigurationBuilder().AddCommandLine([$"Orleans:{setting}"]).Build();
        var options = new GossipOptions();

        LocalSilo.Find(application, [.. listeners.Split(' ').Select(IPEndPoint.Parse)])?.Complete(options);

        Assert.Equal(seed, options.Seeds.SingleOrDefault());
    }
}
