using System.Net;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary><c>builder.AddGossip()</c> on the host of a silo.</summary>
[Real]
public sealed class HostGossipRedirectTests
{
    [Fact]
    public async Task Node_joins_the_silos_in_either_order_of_the_calls()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var usual = await cluster.AddSiloAsync(static silo => silo.AddGossip());

        var before = await cluster.AddAsync(builder => cluster.UseSilo(builder.AddGossip(static options => options.Tags.Add("web"))));
        var after = await cluster.AddAsync(builder =>
        {
            cluster.UseSilo(builder);
            builder.AddGossip(static options => options.Tags.Add("web"));
        });

        await Awaiting.UntilAsync(() => usual.Get<GossipSilos>().WithTag("web").ToHashSet().SetEquals([before.Address(), after.Address()]));
        await before.UntilHealthAsync(HealthStatus.Healthy, "Members present: 3");
    }

    [Fact]
    public async Task Node_that_stays_apart_is_not_healthy_until_another_joins_it()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var seed = await cluster.AddAsync(builder => cluster.UseSilo(builder.AddGossip(static options => options.BindAddress = "127.0.0.1:0")));
        await seed.UntilHealthAsync(HealthStatus.Degraded, "silo.AddGossip()");
        Assert.Contains(cluster.Warnings.Lines, static line => line.Contains("silo.AddGossip()", StringComparison.Ordinal));

        await cluster.AddAsync(builder => builder.AddGossip(options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add($"{seed.Get<GossipNode>().View.Local.Address}");
        }));

        await seed.UntilHealthAsync(HealthStatus.Healthy, "Members present: 2");
    }

    [Fact]
    public async Task Node_that_stays_apart_on_loopback_may_keep_no_locks()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);

        var refused = await Assert.ThrowsAsync<GossipOptionsException>(() => cluster.AddAsync(builder =>
            cluster.UseSilo(builder.AddGossip(static options => (options.ClusterName, options.Table) = ("apart", new TableOptions())))));

        Assert.Contains("silo.AddGossip()", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Tags", "web", true)]
    [InlineData("Table:InitialNodes", "3", true)]
    [InlineData("Table:InitialNodes", "1", false)]
    [InlineData("Seeds", "127.0.0.1:7000", false)]
    [InlineData("SeedsFile", "seeds.txt", false)]
    [InlineData("BindAddress", "127.0.0.1:7000", false)]
    [InlineData("ClusterName", "shop", false)]
    [InlineData("ServiceId", "shop", false)]
    [InlineData("ClusterName", "orders", true)]
    [InlineData("Client", "true", false)]
    public void Settings_decide_even_if_they_come_last(string key, string value, bool isGiven) =>
        Assert.Equal(isGiven, IsGivenToSilo(builder => builder.Configuration[$"Gossip:{key}"] = value));

    [Fact]
    public void Nodes_on_one_machine_keep_the_names_of_their_data() => Assert.False(IsGivenToSilo(static builder =>
    {
        builder.Configuration["Gossip:Table:InitialNodes"] = "3";
        builder.Configuration["Gossip:Table:DataDirectory"] = Path.Combine(Path.GetTempPath(), "never-opened");
    }));

    [Fact]
    public void Seeds_from_code_keep_the_node_as_it_is()
    {
        Assert.False(IsGivenToSilo(static builder => builder.Services.PostConfigure<GossipOptions>(static options => options.Seeds.Add("127.0.0.1:7000"))));
        Assert.False(IsGivenToSilo(static builder => builder.Services.AddSingleton(IPEndPoint.Parse("127.0.0.1:7000"))
            .AddOptions<GossipOptions>().Configure<IPEndPoint>(static (options, seed) => options.Seeds.Add($"{seed}"))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Silo_beyond_loopback_gets_the_node_only_with_the_key_that_its_start_needs(bool hasKey) => Assert.Equal(hasKey, IsGivenToSilo(builder =>
    {
        builder.UseOrleans(static silo => silo.ConfigureEndpoints(IPAddress.Parse("192.0.2.1"), 11111, 30000));
        builder.Configuration["Gossip:EncryptionKeys"] = hasKey ? GossipKeys.Generate() : null;
    }));

    private static bool IsGivenToSilo(Action<WebApplicationBuilder> configure)
    {
        var builder = WebApplication.CreateSlimBuilder().AddGossip();
        builder.UseOrleans(static silo => silo.UseLocalhostClustering(clusterId: "orders"));
        configure(builder);
        using var host = builder.Build();
        return host.Get<IServiceProviderIsService>().IsService(typeof(GossipSilos));
    }
}
