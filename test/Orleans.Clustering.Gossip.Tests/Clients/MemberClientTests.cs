using System.Net;
using Gossip;
using Gossip.Tests.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Orleans clients with a part that needs a member.</summary>
[Real]
public sealed class MemberClientTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_is_a_member_without_a_vote_and_nodes_outlast_services()
    {
        await using var cluster = new LocalCluster();
        var ports = FreePorts.Find(2);
        using var silo = CreateBuilder(cluster, "silo")
            .UseOrleans(builder => builder.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]).UseGossipClustering())
            .Build();
        await silo.StartAsync(Token);
        var voter = silo.Services.GetRequiredService<GossipNode>();
        using var site = CreateBuilder(cluster, "site").AddGossip(options => options.Seeds.Add(LocalCluster.Address(voter)))
            .UseOrleansClient(static builder => builder.UseGossipClustering()).Build();
        var node = site.Services.GetRequiredService<GossipNode>();

        await node.EnsureStartedAsync(Token);
        await LocalCluster.FormedAsync(voter, node);
        await site.StartAsync(Token);

        Assert.Equal(7, await site.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>(7).EchoAsync(7));
        Assert.Null(silo.Services.GetRequiredService<GossipSilos>().SiloOf(node.Id));
        Assert.False(node.Options.Table!.Votes);
        Assert.False(Directory.Exists(cluster.DirectoryOf("site")));
        await site.StopAsync(Token);
        await silo.StopAsync(Token);
        Assert.Equal((GossipNodeState.Stopped, GossipNodeState.Stopped), (node.State, voter.State));
    }

    private static HostApplicationBuilder CreateBuilder(LocalCluster cluster, string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHostedService<Worker>().AddGossipApplication("cache", needsMember: true).Configure<GossipOptions>(options =>
        {
            LocalCluster.SetDefaults(options);
            options.Table = new TableOptions { InitialNodes = 1, DataDirectory = cluster.DirectoryOf(name) };
        });
        return builder;
    }

    private sealed class Worker(GossipNode node) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await node.EnsureStartedAsync(cancellationToken);
            await node.AddTagAsync("working", cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => node.RemoveTagAsync("working", cancellationToken); // throws unless the node runs
    }
}
