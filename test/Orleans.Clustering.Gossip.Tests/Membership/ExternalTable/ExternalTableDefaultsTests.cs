using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What the calls of the builder register and set. No silo is started.</summary>
public sealed class ExternalTableDefaultsTests
{
    [Theory]
    [InlineData("redis add", false, false)]
    [InlineData("add redis", false, false)]
    [InlineData("redis tags", false, false)]
    [InlineData("tags redis", false, false)]
    [InlineData("tags redis seed", false, false)]
    [InlineData("tags redis seed add", false, false)]
    [InlineData("redis tags seed add", false, false)]
    [InlineData("redis add tags seed", false, false)]
    [InlineData("redis tags named-seed", false, false)]
    [InlineData("redis tags seed use", true, true)]
    [InlineData("redis add storage", false, true)]
    [InlineData("redis add cache", false, true)]
    [InlineData("use redis", false, true)]
    [InlineData("tags", true, true)]
    [InlineData("add use", true, true)]
    [InlineData("redis use add", true, true)]
    public void Calls_decide_the_table_and_the_voters(string calls, bool isOurs, bool hasVoters)
    {
        using var host = Build(silo => Array.ForEach(calls.Split(), call => _ = call switch
        {
            "redis" => silo.UseRedisClustering("unused"),
            "add" => silo.AddGossip(),
            "use" => silo.UseGossipClustering(),
            "tags" => silo.UseGossipTagsAsSiloMetadata("gpu"),
            "seed" => silo.Configure<GossipOptions>(static options => options.Seeds.Add("127.0.0.1:11511")),
            "named-seed" => silo.Configure<GossipOptions>(static options => options.Seeds.Add("silos.invalid:11511")),
            "storage" => silo.AddGossipGrainStorage("PubSubStore"),
            _ => silo.ConfigureServices(static services => services.AddGossipDistributedCache()),
        }));

        Assert.Equal(isOurs, host.Get<IMembershipTable>() is GossipMembershipTable);
        Assert.Equal(hasVoters, OptionsOf(host).Table is not null);
        Assert.Equal(
            isOurs,
            host.Get<IOptions<ClusterMembershipOptions>>().Value.IAmAliveTablePublishTimeout != new ClusterMembershipOptions().IAmAliveTablePublishTimeout);
    }

    [Theory]
    [InlineData("10.0.0.4:11111", null, null, "10.0.0.4:11511", "10.0.0.4:11511")]
    [InlineData("10.0.0.4:21111", "0.0.0.0:11111", null, "0.0.0.0:11511", "10.0.0.4:21511")]
    [InlineData("[fd00::4]:65500", null, null, "[fd00::4]:65100", "[fd00::4]:65100")]
    [InlineData("10.0.0.4:11111", null, "0.0.0.0:7000", "0.0.0.0:7000", "10.0.0.4:0")]
    [InlineData("10.0.0.4:11111", null, "10.1.0.4:7000", "10.1.0.4:7000", null)]
    public void Addresses_follow_those_of_Orleans(string silo, string? listening, string? given, string bind, string? advertised)
    {
        using var host = Build(builder => builder.AddGossip(options => options.BindAddress = given).Configure<EndpointOptions>(options =>
        {
            (options.AdvertisedIPAddress, options.SiloPort) = (IPEndPoint.Parse(silo).Address, IPEndPoint.Parse(silo).Port);
            options.SiloListeningEndpoint = listening is null ? null : IPEndPoint.Parse(listening);
        }));

        Assert.Equal((bind, advertised), (OptionsOf(host).BindAddress, OptionsOf(host).AdvertiseAddress));
    }

    [Fact]
    public void Grain_storage_without_initial_nodes_says_what_to_set()
    {
        using var host = Build(static silo => silo.AddGossip().AddGossipGrainStorage("PubSubStore"));

        var error = Assert.Throws<GossipOptionsException>(host.Get<GossipNode>);

        Assert.Contains("set Table.InitialNodes on every silo", error.Message, StringComparison.Ordinal);
    }

    private static GossipClusteringOptions OptionsOf(IHost host) => host.Get<IOptions<GossipClusteringOptions>>().Value;

    private static IHost Build(Action<ISiloBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => configure(silo.ConfigureEndpoints(IPAddress.Loopback, 11111, 30000)));
        return builder.Build();
    }
}
