using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests which endpoints the silos of one machine use.</summary>
[Real]
public sealed class SiloEndpointsTests
{
    private static readonly IPAddress Public = IPAddress.Parse("203.0.113.11");

    [Fact]
    public void Silos_without_endpoints_take_different_loopback_ports()
    {
        using var first = Silo();
        using var second = Silo();
        var (one, other) = (Endpoints(first), Endpoints(second));

        Assert.Equal((IPAddress.Loopback, IPAddress.Loopback), (one.AdvertisedIPAddress, other.AdvertisedIPAddress));
        Assert.Equal(4, new HashSet<int> { one.SiloPort, one.GatewayPort, other.SiloPort, other.GatewayPort }.Count);
        Assert.Equal(one.SiloPort, first.GetRequiredService<IOptionsMonitor<EndpointOptions>>().CurrentValue.SiloPort); // a second call returns the same
        Validate(first);
        Validate(second);
    }

    [Fact]
    public void Configured_endpoints_are_used_even_if_they_are_the_defaults()
    {
        using var taken = Silo();
        _ = Endpoints(taken);
        using var silo = Silo(static silo => silo.Services.Configure<EndpointOptions>(static options => options.SiloPort = 11111));

        Assert.Equal((FindOrleansDefault(), 11111, 30000), (Endpoints(silo).AdvertisedIPAddress, Endpoints(silo).SiloPort, Endpoints(silo).GatewayPort));
    }

    [Theory]
    [InlineData("127.0.0.1:0", true)]
    [InlineData("[::1]:0", true)]
    [InlineData("localhost:0", true)]
    [InlineData("localhost:5000", true)]
    [InlineData("0.0.0.0:0", false)]
    [InlineData("0.0.0.0:11511", false)]
    [InlineData("10.0.0.4", false)]
    public void Silo_uses_loopback_when_its_gossip_node_does(string bindAddress, bool staysHere)
    {
        using var silo = Silo(silo => silo.UseGossipClustering(options => options.BindAddress = bindAddress));

        Assert.Equal(staysHere ? IPAddress.Loopback : FindOrleansDefault(), Endpoints(silo).AdvertisedIPAddress);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Gossip_options_can_depend_on_the_endpoint_options(bool hasEndpoints)
    {
        using var silo = Silo(silo =>
        {
            silo.UseGossipClustering(static options =>
                options.Configure<IOptions<EndpointOptions>>(static (own, endpoints) => own.BindAddress = $"127.0.0.1:{endpoints.Value.SiloPort + 1}"));
            silo.Services.Configure<EndpointOptions>(options => options.SiloPort = hasEndpoints ? 5000 : options.SiloPort);
        });

        Assert.Equal(hasEndpoints, Endpoints(silo).SiloPort == 5000);
        Assert.StartsWith("127.0.0.1:", silo.GetRequiredService<IOptions<GossipClusteringOptions>>().Value.BindAddress, StringComparison.Ordinal);
    }

    [Fact]
    public void Endpoints_that_the_gossip_options_have_kept_get_the_same_choice()
    {
        EndpointOptions? kept = null; // as ILocalSiloDetails keeps them
        using var silo = Silo(
            silo => silo.Services.AddOptions<GossipClusteringOptions>().Configure<IOptions<EndpointOptions>>((_, early) => kept = early.Value));

        var chosen = Endpoints(silo);

        Assert.Equal((IPAddress.Loopback, chosen.SiloPort), (kept!.AdvertisedIPAddress, kept.SiloPort));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("203.0.113.99")]
    public void Silo_advertises_its_endpoints_after_gossip_options_read_its_name(string? lateAddress)
    {
        var expected = lateAddress is null ? Public : IPAddress.Parse(lateAddress);
        using var silo = Silo(silo =>
        {
            UseServerWithDocker(silo);
            silo.UseGossipClustering(static options => options.Configure<ILocalSiloDetails>(static (own, details) => own.Metadata["silo"] = details.Name));
            if (lateAddress is not null)
            {
                silo.Services.PostConfigure<EndpointOptions>(options => options.AdvertisedIPAddress = expected);
            }
        });

        Assert.Equal(expected, Endpoints(silo).AdvertisedIPAddress);
        Assert.Equal(expected, silo.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint.Address);
    }

    [Fact]
    public async Task Silo_whose_address_was_fixed_too_early_does_not_start()
    {
        await using var silo = Silo(static silo =>
        {
            UseServerWithDocker(silo);
            silo.UseGossipClustering(static options => options.Configure<ILocalSiloDetails>(static (own, details) =>
            {
                own.Metadata["silo"] = $"{details.SiloAddress}";
                own.Table = new() { Founding = global::Gossip.TableFounding.Single };
            }));
        });

        Assert.Equal(Public, Endpoints(silo).AdvertisedIPAddress);
        var error = await Assert.ThrowsAsync<GossipClusteringException>(
            () => silo.GetRequiredService<SiloNode>().StartAsync(TestContext.Current.CancellationToken));

        Assert.Contains("Orleans:Endpoints:AdvertisedIPAddress", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Named_address_needs_no_list_of_interfaces()
    {
        using var silo = Silo(static silo => silo.ConfigureEndpoints(Public, 11111, 30000)
            .Services.AddSingleton<ISiloMachine>(new SiloMachine(static () => throw new NetworkInformationException())));

        Assert.Equal(Public, silo.GetRequiredService<SiloSetup>().Silo);
    }

    [Fact]
    public void Registered_instance_of_the_options_is_the_choice_of_the_application()
    {
        using var silo = Silo(static silo => silo.Services.AddSingleton(Options.Create(new EndpointOptions { AdvertisedIPAddress = Public })));

        var setup = silo.GetRequiredService<SiloSetup>();

        Assert.Equal((AddressSource.Application, Public), (setup.Source, setup.Silo));
    }

    [Theory]
    [InlineData("127.0.0.1", false)]
    [InlineData("172.17.0.1", true)]
    public void Late_listener_elsewhere_is_refused_unless_it_is_on_loopback(string listener, bool isRefused)
    {
        using var silo = Silo(silo =>
        {
            UseServerWithDocker(silo);
            silo.Services.PostConfigure<EndpointOptions>(options => options.SiloListeningEndpoint = new IPEndPoint(IPAddress.Parse(listener), 11111));
        });

        Assert.Equal(isRefused, silo.GetRequiredService<SiloSetup>().IsSiloUnreachable);
    }

    [Fact]
    public void Silo_does_not_start_at_a_port_in_use()
    {
        using var living = new Socket(SocketType.Stream, ProtocolType.Tcp);
        living.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true); // as Orleans does
        living.Bind(new IPEndPoint(IPAddress.Loopback, FreePorts.FindConsecutive(1)));
        living.Listen();
        var port = ((IPEndPoint)living.LocalEndPoint!).Port;
        using var silo = Silo(silo => silo.Services.Configure<EndpointOptions>(
            options => (options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort) = (IPAddress.Loopback, port, 0)));

        var error = Assert.Throws<OrleansConfigurationException>(() => Validate(silo));
        Assert.Contains($"Another process listens at 127.0.0.1:{port}, the SiloPort of this silo", error.Message, StringComparison.Ordinal);
        Assert.Contains("ConfigureEndpoints", error.Message, StringComparison.Ordinal);
        living.Dispose();
        Validate(silo);
    }

    [Theory]
    [InlineData("SiloPort", 1)]
    [InlineData("GatewayPort", 2)]
    public void Gossip_at_a_port_of_its_silo_is_refused(string option, int port)
    {
        using var silo = Silo(silo =>
        {
            silo.Services.Configure<EndpointOptions>(static options => (options.SiloPort, options.GatewayPort) = (1, 2));
            silo.UseGossipClustering(options => options.BindAddress = $"127.0.0.1:{port}");
        });

        Assert.Contains($"port of Orleans' {option}", Assert.Throws<OrleansConfigurationException>(() => Validate(silo)).Message, StringComparison.Ordinal);
    }

    private static ServiceProvider Silo(Action<ISiloBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseGossipClustering();
            configure?.Invoke(silo);
        });
        return builder.Services.BuildServiceProvider();
    }

    private static void UseServerWithDocker(ISiloBuilder silo)
    {
        silo.UseGossipClustering(static options => (options.BindAddress, options.AllowPlaintext) = ("0.0.0.0:11511", true));
        silo.Services.AddSingleton<ISiloMachine>(new PlayedMachine((Public.ToString(), "eth0"), ("172.17.0.1", "docker0")));
    }

    private static IPAddress FindOrleansDefault()
    {
        using var plain = Host.CreateEmptyApplicationBuilder(null).UseOrleans(static _ => { }).Services.BuildServiceProvider();
        return Endpoints(plain).AdvertisedIPAddress;
    }

    private static EndpointOptions Endpoints(ServiceProvider silo) => silo.GetRequiredService<IOptions<EndpointOptions>>().Value;

    private static void Validate(ServiceProvider silo)
    {
        foreach (var validator in silo.GetServices<IConfigurationValidator>().Where(static one => one is ClusteringOptionsValidator))
        {
            validator.ValidateConfiguration();
        }
    }
}
