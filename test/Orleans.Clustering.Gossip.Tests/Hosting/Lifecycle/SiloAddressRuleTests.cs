using System.Net;
using Gossip;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The machine has a public interface with the default route, Docker's bridge with a lower address, and an IPv6 address.</summary>
public sealed class SiloAddressRuleTests
{
    private const string Public = "203.0.113.11";
    private const string Bridge = "172.17.0.1";
    private const string Ipv6 = "fd00:9::11";
    private const string LinkLocal = "169.254.9.11";

    private static readonly TableMode Ours = new(IsOurs: true, IsExternal: false, ReplacesAnother: false);
    private static readonly PlayedMachine Machine = new((Public, "eth0"), (Ipv6, "eth0"), (Bridge, "docker0"));
    private static readonly ConfiguredEndpoints Nothing = new(null, [], IsAnySet: false);

    [Theory]
    [InlineData("0.0.0.0", null)]
    [InlineData("::", Ipv6)]
    [InlineData(Public, null)]
    public void Orleans_gets_the_IPv6_address_of_its_node_only_if_it_listens_there(string listener, string? expected)
    {
        var rule = new SiloAddressRule(new(null, [IPAddress.Parse(listener)]), Machine);

        Assert.Equal(expected, rule.Choose(new GossipOptions { BindAddress = $"[{Ipv6}]:11511" }).Address?.ToString());
    }

    [Theory]
    [InlineData("203.0.113.0/24", "0.0.0.0", Public)]
    [InlineData("203.0.113.0/24", Public, Public)]
    [InlineData("203.0.113.0/24", Bridge, null)]
    [InlineData("fd00:9::/64", "0.0.0.0", null)]
    public void Orleans_gets_the_address_in_the_network_only_if_it_listens_there(string network, string listener, string? expected)
    {
        var rule = new SiloAddressRule(new(null, [IPAddress.Parse(listener)]), Machine);

        Assert.Equal(expected, rule.Choose(OnAllAddresses(network)).Address?.ToString());
    }

    [Fact]
    public void Network_wins_over_the_address_that_Orleans_has_chosen_in_ConfigureEndpoints()
    {
        var rule = new SiloAddressRule(new(IPAddress.Parse(Bridge), [], IsFromConfigureEndpoints: true), Machine);

        Assert.False(rule.IsNamed);
        Assert.Equal(new(AddressSource.Network, IPAddress.Parse(Public)), rule.Choose(OnAllAddresses("203.0.113.0/24")));
        Assert.Equal(new(AddressSource.Application), rule.Choose(OnAllAddresses(network: null)));
    }

    [Theory]
    [InlineData(Bridge, false)]
    [InlineData(Public, true)]
    public void Address_that_the_application_has_named_stays(string address, bool isFromConfigureEndpoints) =>
        Assert.True(new SiloAddressRule(new(IPAddress.Parse(address), [], IsFromConfigureEndpoints: isFromConfigureEndpoints), Machine).IsNamed);

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Last_setup_that_sets_the_address_is_its_author(bool isNamedLater, bool expected)
    {
        var silo = new Builder(new ServiceCollection(), new ConfigurationBuilder().Build());
        silo.ConfigureEndpoints(IPAddress.Parse(Bridge), siloPort: 1, gatewayPort: 2);
        silo.Configure<EndpointOptions>(options => options.AdvertisedIPAddress = isNamedLater ? IPAddress.Parse(Bridge) : options.AdvertisedIPAddress);
        using var services = silo.Services.BuildServiceProvider();

        var given = ConfiguredEndpoints.Read(new EndpointOptions(), services.GetServices<IConfigureOptions<EndpointOptions>>());

        Assert.Equal(expected, given.IsFromConfigureEndpoints);
    }

    [Theory]
    [InlineData(Public, "0.0.0.0:11511", false)]
    [InlineData(Public, "0.0.0.0:11511", true)]
    [InlineData(Public, $"{Public}:11511", true)]
    [InlineData(Ipv6, "[::]:11511", false)]
    public void Orleans_gets_the_address_of_its_node_in_place_of_a_link_local_one(string own, string bind, bool namesPorts)
    {
        var given = namesPorts ? new(IPAddress.Parse(LinkLocal), [], IsFromConfigureEndpoints: true) : Nothing;
        var rule = new SiloAddressRule(given, new PlayedMachine((own, "eth0"), (LinkLocal, "eth1")));

        Assert.Equal(own, rule.Choose(new GossipOptions { BindAddress = bind }).Address?.ToString());
    }

    [Fact]
    public void Orleans_gets_the_address_of_its_node_on_a_machine_without_IPv4() =>
        Assert.Equal(Ipv6, new SiloAddressRule(Nothing, new PlayedMachine((Ipv6, "eth0"))).Choose(OnAllAddresses(network: null)).Address?.ToString());

    [Theory]
    [InlineData(LinkLocal, "eth1", "169.254.9.12")]
    [InlineData(LinkLocal, "eth1", "127.0.0.1")]
    [InlineData("10.0.0.11", "eth1", "silo")]
    [InlineData("10.0.0.11", "lo", "silo")] // an address that the machine announces to routers
    public void Default_of_Orleans_that_can_work_stays(string usual, string name, string seed)
    {
        var rule = new SiloAddressRule(Nothing, new PlayedMachine((Public, "eth0"), (usual, name)));

        Assert.Equal(new(AddressSource.Orleans), rule.Choose(new GossipOptions { BindAddress = "0.0.0.0:11511", Seeds = { seed } }));
    }

    [Theory]
    [InlineData(LinkLocal, Public)]
    [InlineData(Bridge, null)]
    public void Pod_without_its_variable_avoids_only_a_link_local_address(string usual, string? expected) =>
        Assert.Equal(expected, SiloAddressRule.FindInPlaceOfLinkLocal(new PlayedMachine((Ipv6, "eth0"), (Public, "eth0"), (usual, "eth1")))?.ToString());

    [Fact]
    public void Move_from_the_bridge_is_logged_with_both_addresses()
    {
        var node = OnAllAddresses(network: null);
        var choice = new SiloAddressRule(Nothing, Machine).Choose(node);
        var log = new global::Gossip.Tests.Security.LogLines();

        SetupLog.Write(log.CreateLogger(SetupLog.Category), SiloSetup.Resolve(Ours, choice, new(choice.Address, []), node, Machine), GrainConnections.Open);

        Assert.Equal(1, log.Count($"uses the address {Public} instead of Orleans' default, {Bridge}"));
    }

    [Fact]
    public void Listener_that_is_set_after_the_choice_is_noticed()
    {
        var node = new GossipOptions { BindAddress = $"[{Ipv6}]:11511" };
        var choice = new SiloAddressRule(Nothing, Machine).Choose(node);

        Assert.True(SiloSetup.Resolve(Ours, choice, new(choice.Address, [IPAddress.Any]), node, Machine).IsSiloUnreachable);
        Assert.False(SiloSetup.Resolve(Ours, choice, new(choice.Address, [IPAddress.IPv6Any]), node, Machine).IsSiloUnreachable);
    }

    [Theory]
    [InlineData(false, Public, true)]
    [InlineData(false, "127.0.0.1", false)]
    [InlineData(true, Public, false)]
    public void Silo_is_cut_off_only_if_it_has_got_loopback_by_accident(bool isNamed, string nodeAddress, bool expected)
    {
        var offline = new PlayedMachine();
        var node = OnAllAddresses(network: null);
        var choice = new SiloAddressRule(isNamed ? new(IPAddress.Loopback, []) : Nothing, offline).Choose(node);

        var setup = SiloSetup.Resolve(Ours, choice, new(IPAddress.Loopback, []), node, offline);

        Assert.Equal(expected, setup.IsCutOffFrom(new IPEndPoint(IPAddress.Parse(nodeAddress), 11511)));
    }

    private static GossipOptions OnAllAddresses(string? network) => new() { BindAddress = "0.0.0.0:11511", AdvertiseNetwork = network };

    private sealed record Builder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
