using System.Net;
using Gossip.Node;
using Xunit;

namespace Gossip.Tests.Node.Addresses;

/// <summary>The machine has a front card with the default route, and a back card with a lower address.</summary>
public sealed class AddressRuleTests
{
    private const string Front = "10.20.0.5";
    private const string Back = "10.9.0.5";

    /// <summary>A network that a router behind the back card leads to.</summary>
    private const string BehindBack = "10.10.0.";

    private static readonly InterfaceAddress[] Interfaces = [InterfaceOf(Front), InterfaceOf(Back)];
    private static readonly MachineAddresses Machine = new(Interfaces, SourceFor);

    [Theory]
    [InlineData("10.9.0.4", 0, Back)] // these seeds create the table, which they could not do from the front
    [InlineData(Back, 0, Back)]
    [InlineData("10.9.0.4", 3, null)] // clients may reach only the front
    [InlineData(BehindBack + "4", 0, null)]
    [InlineData("10.20.0.4", 0, null)] // Orleans' ports may be open only at the back
    [InlineData("127.0.0.1", 0, null)]
    [InlineData("silos.example", 3, null)]
    public void Card_of_the_seeds_is_taken_only_where_the_first_card_cannot_work(string seed, int initialNodes, string? expected) =>
        Assert.Equal(expected, Choose(Options(seed, initialNodes)));

    [Theory]
    [InlineData("10.9.0.4", Back, Back)]
    [InlineData("silos.example", Back, Back)]
    [InlineData("silos.example", "203.0.113.9", null)] // behind NAT
    [InlineData("10.20.0.4", Back, null)] // the node's own card leads to the seeds
    public void Node_follows_the_address_that_is_given_to_Orleans(string seed, string silo, string? expected) =>
        Assert.Equal(expected, Choose(Options(seed, initialNodes: 3), IPAddress.Parse(silo)));

    [Theory]
    [InlineData(Back, Back)]
    [InlineData(Front, null)]
    public void Founding_Never_keeps_the_address_of_the_directory(string last, string? expected)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-address-");
        (Gossip.Paxos.ReplicaMetadata.Assumed with { Advertised = $"{last}:11511" }).Save(directory.FullName);
        var options = Options("10.9.0.4", initialNodes: 0);
        options.Table = new TableOptions { Founding = TableFounding.Never, DataDirectory = directory.FullName };

        var chosen = Choose(options);

        directory.Delete(recursive: true);
        Assert.Equal(expected, chosen);
    }

    [Fact]
    public void Node_that_waits_for_init_takes_the_card_of_its_seeds_too()
    {
        var options = Options("10.9.0.4", initialNodes: 0);
        options.Table!.DataDirectory = "no-such-directory";

        Assert.True(options.NeedsInit);
        Assert.Equal(Back, Choose(options));
    }

    [Theory]
    [InlineData("docker0", Front)]
    [InlineData("br-3f2a9c41d07e", Front)]
    [InlineData("br-mgmt", null)]
    [InlineData("eth1", null)]
    public void Orleans_does_not_take_the_bridge_of_a_machine(string name, string? expected)
    {
        var machine = Machine with { Interfaces = [InterfaceOf(Front), InterfaceOf("10.0.0.1") with { Name = name }] };

        Assert.Equal(expected, new AddressRule(Options("silos.example", initialNodes: 3), machine, []).Choose()?.ToString());
    }

    [Fact]
    public void Network_wins_over_the_seeds()
    {
        var options = Options("10.20.0.4", initialNodes: 0);
        options.AdvertiseNetwork = "10.9.0.0/16";

        Assert.Equal([IPAddress.Parse(Back)], LocalAddresses.FindCandidates(options, Machine));
    }

    [Fact]
    public void Machine_outside_the_network_does_not_start()
    {
        var options = Options("10.20.0.4", initialNodes: 0);
        options.AdvertiseNetwork = "10.8.0.0/24";

        var error = Assert.Throws<GossipAddressException>(() => LocalAddresses.FindCandidates(options, Machine));
        Assert.Contains($"'10.8.0.0/24'. Its addresses are: {Front}, {Back}.", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.9.0.5:0", "10.9.0.5")]
    [InlineData("node-1:11511", "node-1")]
    [InlineData("srv+_gossip._tcp.example", null)]
    public void Host_is_read_from_any_port(string address, string? host) => Assert.Equal(host, AddressRule.HostOf(address));

    private static InterfaceAddress InterfaceOf(string address) => new(IPAddress.Parse(address), PrefixLength: 24, Name: "eth");

    private static IPAddress SourceFor(IPAddress target) => $"{target}".StartsWith(BehindBack, StringComparison.Ordinal)
        ? IPAddress.Parse(Back)
        : (Array.Find(Interfaces, card => card.IsNeighbourOf(target)) ?? Interfaces[0]).Address;

    private static GossipOptions Options(string seed, int initialNodes) =>
        new() { BindAddress = "0.0.0.0:11511", Seeds = { seed }, Table = new TableOptions { InitialNodes = initialNodes } };

    private static string? Choose(GossipOptions options, IPAddress? silo = null) =>
        new AddressRule(options, Machine, AddressRule.NumericSeedsOf(options)).Choose(silo)?.ToString();
}
