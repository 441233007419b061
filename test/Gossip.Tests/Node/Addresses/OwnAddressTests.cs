using System.Net;
using System.Net.Sockets;
using Gossip.Node;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Node.Addresses;

/// <summary>The machine is called 'node-1', which its hosts file gives 127.0.1.1, as Debian does. Its network gives it 10.0.0.1 and 2001:db8::1.</summary>
public sealed class OwnAddressTests
{
    private const ushort BoundPort = 7000;

    private static readonly SeedResolver Names = new((host, _) => Task.FromResult<IPAddress[]>(host switch
    {
        "localhost" => [IPAddress.Loopback, IPAddress.IPv6Loopback],
        "node-1" => [IPAddress.Parse("127.0.1.1")],
        "node-2" => [IPAddress.Parse("10.0.0.2")],
        "node-1.example" => [IPAddress.Parse("127.0.1.1"), IPAddress.Parse("10.0.0.1"), IPAddress.Parse("2001:db8::1")],
        _ => throw new SocketException((int)SocketError.HostNotFound),
    }));

    [Theory]
    [InlineData("10.0.0.1:7000", null, "10.0.0.1:7000", "10.0.0.1:7000")]
    [InlineData("0.0.0.0:7000", null, "0.0.0.0:7000", "10.0.0.1:7000")]
    [InlineData("0.0.0.0:7000", "203.0.113.9", "0.0.0.0:7000", "203.0.113.9:7000")] // no port is the bound one
    [InlineData("0.0.0.0:7000", "203.0.113.9:0", "0.0.0.0:7000", "203.0.113.9:7000")]
    [InlineData("0.0.0.0:7000", "203.0.113.9:443", "0.0.0.0:7000", "203.0.113.9:443")]
    [InlineData("0.0.0.0:7000", "fd00::12:11511", "[::]:7000", "[fd00::12]:11511")] // all addresses are those of both families
    [InlineData("[::]:7000", "203.0.113.9", "[::]:7000", "203.0.113.9:7000")]
    [InlineData("[2001:db8::1]:7000", "node-1.example", "[2001:db8::1]:7000", "[2001:db8::1]:7000")]
    [InlineData("0.0.0.0:7000", "node-1", "0.0.0.0:7000", "10.0.0.1:7000")] // loopback would be another machine to each node
    [InlineData("0.0.0.0:7000", "node-1:443", "0.0.0.0:7000", "10.0.0.1:443")]
    [InlineData("10.0.0.1:7000", "node-1", "10.0.0.1:7000", "10.0.0.1:7000")]
    [InlineData("0.0.0.0:7000", "node-1.example", "0.0.0.0:7000", "10.0.0.1:7000")]
    [InlineData("node-1.example:7000", null, "10.0.0.1:7000", "10.0.0.1:7000")]
    [InlineData("127.0.0.1:7000", "203.0.113.9:443", "127.0.0.1:7000", "203.0.113.9:443")] // through a proxy on this machine
    [InlineData("0.0.0.0:7000", "localhost", "0.0.0.0:7000", "127.0.0.1:7000")]
    [InlineData("0.0.0.0:7000", "127.0.0.1:0", "0.0.0.0:7000", "127.0.0.1:7000")]
    [InlineData("node-1:7000", null, "127.0.1.1:7000", "127.0.1.1:7000")] // its seeds are on this machine, too
    [InlineData(null, null, "127.0.0.1:11511", "127.0.0.1:7000")]
    [InlineData(null, "203.0.113.9:443", "127.0.0.1:11511", "203.0.113.9:443")]
    public async Task Options_say_where_a_node_listens_and_is_reached(string? bind, string? advertise, string listens, string reached)
    {
        var own = await OfAsync(new GossipOptions { BindAddress = bind, AdvertiseAddress = advertise, Seeds = { "node-1:7001" } });
        Assert.Equal((listens, reached), (own.Bind.ToString(), own.GetAdvertised(BoundPort).ToString()));
    }

    [Theory]
    [InlineData("10.0.0.1:7000", "2001:db8::1", "Set BindAddress to [::]:7000")]
    [InlineData("[2001:db8::1]:7000", "10.0.0.1", "Set BindAddress to [::]:7000")]
    [InlineData("node-1:7000", null, "'node-1:7000' resolves to the loopback address 127.0.1.1, so the seed 'node-2' could not reach")]
    [InlineData(null, null, "so the seed 'node-2' could not reach")]
    [InlineData("127.0.0.1:7000", null, "so the seed 'node-2' could not reach")]
    public async Task Address_that_others_cannot_reach_is_refused(string? bind, string? advertise, string problem)
    {
        var error = await Assert.ThrowsAsync<GossipAddressException>(
            () => OfAsync(new GossipOptions { BindAddress = bind, AdvertiseAddress = advertise, Seeds = { "no-such-host", "node-2" } }));
        Assert.Contains(problem, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Machine_with_loopback_alone_needs_an_advertised_address()
    {
        var options = new GossipOptions { BindAddress = "0.0.0.0:7000" };
        var error = await Assert.ThrowsAsync<GossipAddressException>(
            () => LocalAddresses.ResolveAsync(options, Names, Names, () => [], TestContext.Current.CancellationToken));
        Assert.Contains("Set AdvertiseAddress", error.Message, StringComparison.Ordinal);

        options.AdvertiseAddress = "node-1";
        Assert.Equal(
            "127.0.1.1:7000",
            (await LocalAddresses.ResolveAsync(options, Names, Names, () => [], TestContext.Current.CancellationToken)).GetAdvertised(BoundPort).ToString());

        options.Seeds.Add("node-2"); // as on a machine whose network is not up yet
        error = await Assert.ThrowsAsync<GossipAddressException>(
            () => LocalAddresses.ResolveAsync(options, Names, Names, () => [], TestContext.Current.CancellationToken));
        Assert.Contains("AdvertiseAddress 'node-1' is 127.0.1.1", error.Message, StringComparison.Ordinal);
    }

    private static Task<LocalAddresses> OfAsync(GossipOptions options) =>
        LocalAddresses.ResolveAsync(
            options, Names, Names, static () => [IPAddress.Parse("2001:db8::1"), IPAddress.Parse("10.0.0.1")], TestContext.Current.CancellationToken);
}
