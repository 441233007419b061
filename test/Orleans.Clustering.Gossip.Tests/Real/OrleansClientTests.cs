using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Runtime.Placement;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests Orleans clients in separate hosts.</summary>
[Real]
public sealed class OrleansClientTests
{
    [Fact]
    public async Task Client_started_before_the_silos_finds_them_by_one_good_seed()
    {
        var ports = FreePorts.Find(3);
        var (silo, gateway, gossip) = (ports[0], ports[1], ports[2]);
        using var client = Client(gossip, TimeSpan.FromSeconds(1));
        var starting = client.StartAsync(TestContext.Current.CancellationToken);
        using var host = Silo(silo, gateway, gossip);
        await host.StartAsync(TestContext.Current.CancellationToken);
        await starting;

        Assert.Equal(7, await client.Services.GetRequiredService<IClusterClient>().GetGrain<IEchoGrain>(1).EchoAsync(7));

        // The client is no member: it has no listener, and the silo knows only itself.
        Assert.Equal(0, client.Services.GetRequiredService<GossipNode>().View.Local.Address.Port);
        Assert.Single(host.Services.GetRequiredService<GossipNode>().View.Members);

        await client.StopAsync(TestContext.Current.CancellationToken);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Client_has_the_locks_and_the_store_of_its_silos()
    {
        var token = TestContext.Current.CancellationToken;
        var ports = FreePorts.Find(3);
        using var host = Silo(ports[0], ports[1], ports[2]);
        await host.StartAsync(token);
        using var client = Client(ports[2], new TableOptions().OperationTimeout);
        await client.StartAsync(token);

        await using (var held = await client.Services.GetRequiredService<GossipLocks>().AcquireAsync("job", cancellationToken: token))
        {
            Assert.Null(await host.Services.GetRequiredService<GossipLocks>().TryAcquireAsync("job", cancellationToken: token));
            await client.Services.GetRequiredService<GossipStore>().SetAsync("color", "blue", new() { While = held }, token);
        }

        Assert.Equal("blue", (await host.Services.GetRequiredService<GossipStore>().GetAsync("color", token))?.ReadText());
        await client.StopAsync(token);
        await host.StopAsync(token);
    }

    [Fact]
    public async Task Grain_calls_reach_grains_on_all_silos()
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.AwaitActiveAsync(3);
        var key = 0;
        foreach (var silo in cluster.Test.Silos)
        {
            // Orleans places grains by load, so it may spare a silo. It follows a hint as soon as it has fetched that silo's list of grain types.
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo.SiloAddress);
            await Awaiting.UntilAsync(async () => await cluster.Client.GetGrain<IEchoGrain>(key++).WhereAsync() == silo.SiloAddress.ToParsableString());
        }
    }

    /// <summary>
    /// Orleans connects to a gateway at the first call through it.
    /// It reports the number of connections from several threads in any order, so the highest one counts.
    /// </summary>
    [Fact]
    public async Task Client_connects_to_all_gateways_and_survives_the_loss_of_one()
    {
        const int Silos = 3;
        const int Grains = 200;
        const int Rounds = 300; // for more than a minute, after which a client asks again which gateways there are
        var told = new ConcurrentQueue<int>();
        await using var cluster = await SiloCluster.StartAsync(Silos, configureClient: client =>
            client.AddGatewayCountChangedHandler((_, change) => told.Enqueue(change.NumberOfConnectedGateways)));
        await cluster.AwaitActiveAsync(Silos);
        for (var round = 0; round < Rounds && !told.Contains(Silos); round++)
        {
            await cluster.CallAsync(0, Grains);
            await Task.Delay(TimeSpan.FromMilliseconds(250), TestContext.Current.CancellationToken);
        }

        Assert.Contains(Silos, told);

        await cluster.Test.KillSiloAsync(cluster.Test.Silos[0], TestContext.Current.CancellationToken);
        await cluster.AwaitActiveAsync(Silos - 1);
        await cluster.CallAsync(0, Grains);
    }

    /// <summary>After a minute, which is Orleans' default, a rolling restart may have replaced all gateways that a client knows.</summary>
    [Fact]
    public async Task Client_uses_a_later_silo_within_half_a_minute()
    {
        var told = new ConcurrentQueue<int>();
        await using var cluster = await SiloCluster.StartAsync(2, configureClient: client =>
            client.AddGatewayCountChangedHandler((_, change) => told.Enqueue(change.NumberOfConnectedGateways)));
        await cluster.Test.StartAdditionalSiloAsync();
        await cluster.AwaitActiveAsync(3);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromSeconds(30));
        for (var first = 0; !told.Contains(3); first += 100)
        {
            await cluster.CallAsync(first, 100); // known grains keep their gateways
            await Task.Delay(TimeSpan.FromMilliseconds(250), limit.Token);
        }
    }

    [Fact]
    public async Task Silo_and_its_host_share_one_gossip_node()
    {
        var ports = FreePorts.Find(3);
        var (silo, gateway, gossip) = (ports[0], ports[1], ports[2]);
        using var host = Silo(silo, gateway, gossip);
        await host.StartAsync(TestContext.Current.CancellationToken);
        var node = host.Services.GetRequiredService<GossipNode>();
        Assert.Equal(GossipNodeState.Running, node.State);
        var silos = host.Services.GetRequiredService<GossipSilos>();
        var address = host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        Assert.Equal(node.Instance, silos.NodeOf(address));
        Assert.Equal(address, silos.SiloOf(node.Id));
        await host.StopAsync(TestContext.Current.CancellationToken);
        Assert.Equal(GossipNodeState.Stopped, node.State);
    }

    private static IHost Client(int gossip, TimeSpan operationTimeout)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.UseOrleansClient(client => client
            .Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = ("clients", "tests"))
            .UseGossipClustering(options =>
            {
                options.BindAddress = "127.0.0.1:0";
                options.Profile = GossipProfile.Local;
                options.Table!.OperationTimeout = operationTimeout;
                options.Seeds.Add("127.0.0.1:1");
                options.Seeds.Add($"127.0.0.1:{gossip}");
                options.Seeds.Add("127.0.0.1:2");
            }));
        return builder.Build();
    }

    private static IHost Silo(int silo, int gateway, int gossip)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.AddGossip(static options => options.Profile = GossipProfile.Local);
        builder.UseOrleans(orleans => orleans
            .Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = ("clients", "tests"))
            .ConfigureEndpoints(System.Net.IPAddress.Loopback, silo, gateway)
            .UseGossipClustering(options =>
            {
                options.BindAddress = $"127.0.0.1:{gossip}";
                options.Table!.Founding = TableFounding.Single;
            }));
        return builder.Build();
    }
}
