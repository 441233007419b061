using System.Net;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives.Addresses;

public class NodeEndpointTests
{
    private const ushort Port = 11511;

    [Theory]
    [InlineData("10.0.0.1", true, false, false)]
    [InlineData("127.8.9.1", true, true, false)]
    [InlineData("0.0.0.0", true, false, true)]
    [InlineData("2001:db8::1", false, false, false)]
    [InlineData("::1", false, true, false)]
    [InlineData("::", false, false, true)]
    [InlineData("::ffff:127.0.0.1", true, true, false)]
    public void Endpoint_knows_whether_it_is_ipv4_loopback_or_unspecified(string address, bool ipv4, bool loopback, bool unspecified)
    {
        var endpoint = NodeEndpoint.From(IPAddress.Parse(address), Port);

        Assert.Equal((ipv4, loopback, unspecified), (endpoint.IsIpv4, endpoint.IsLoopback, endpoint.IsUnspecified));
        Assert.False(endpoint.IsNone);
    }

    [Theory]
    [InlineData("10.0.0.1:11511")]
    [InlineData("[2001:db8::1]:11511")]
    public void Endpoint_converts_to_IPEndPoint_and_back(string text)
    {
        var endpoint = NodeEndpoint.From(IPEndPoint.Parse(text));

        Assert.Equal(text, endpoint.ToString());
        Assert.Equal(endpoint, NodeEndpoint.From(endpoint.ToIPEndPoint()));
    }

    [Fact]
    public void Ipv4_address_equals_its_ipv6_mapping() =>
        Assert.Equal(NodeEndpoint.From(IPAddress.Parse("10.0.0.1"), Port), NodeEndpoint.From(IPAddress.Parse("::ffff:10.0.0.1"), Port));

    [Theory]
    [InlineData("10.0.0.1:1|ws://a/x", "10.0.0.1:1", true)]
    [InlineData("10.0.0.1:1|ws://a/x", "ws://a/x", true)]
    [InlineData("10.0.0.1:1|ws://a/x", "10.0.0.2:1|ws://a/x", true)]
    [InlineData("10.0.0.1:1|ws://a/x", "10.0.0.1:2|ws://b/x", false)]
    [InlineData("ws://a/x", "wss://a/x", false)]
    [InlineData("ws://a/x", "10.0.0.1:1", false)]
    public void Endpoints_with_a_common_socket_or_url_share_a_way(string one, string other, bool shares)
    {
        Assert.Equal(shares, Endpoint(one).SharesAddressWith(Endpoint(other)));
        Assert.Equal(shares, Endpoint(other).SharesAddressWith(Endpoint(one)));
        Assert.False(NodeEndpoint.NotListening.SharesAddressWith(NodeEndpoint.NotListening));
    }

    private static NodeEndpoint Endpoint(string text)
    {
        var address = GossipAddress.Parse(text);
        return address.HasSocket ? NodeEndpoint.From(address.Ip!, (ushort)address.Port) with { Web = address.Web } : NodeEndpoint.From(address.Web!);
    }

    [Fact]
    public void Default_endpoint_is_none()
    {
        Assert.True(default(NodeEndpoint).IsNone);
        Assert.False(NodeEndpoint.From(IPAddress.Any, Port).IsNone);
    }
}
