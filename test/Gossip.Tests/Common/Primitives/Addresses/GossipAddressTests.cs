using System.Net;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Primitives.Addresses;

/// <summary>Tests the notations that <c>GossipAddressParser</c> accepts, and its errors.</summary>
public sealed class GossipAddressTests
{
    [Theory]
    [InlineData("10.0.0.4:7000", "10.0.0.4", 7000, "10.0.0.4:7000")]
    [InlineData("10.0.0.4", "10.0.0.4", 11511, "10.0.0.4:11511")]
    [InlineData(" 10.0.0.4:1 ", "10.0.0.4", 1, "10.0.0.4:1")]
    [InlineData("\"10.0.0.4:1\"", "10.0.0.4", 1, "10.0.0.4:1")]
    [InlineData("[2001:db8::1]:65535", "2001:db8::1", 65535, "[2001:db8::1]:65535")]
    [InlineData("[::1]", "::1", 11511, "[::1]:11511")]
    [InlineData("::1", "::1", 11511, "[::1]:11511")]
    [InlineData("2001:db8::1", "2001:db8::1", 11511, "[2001:db8::1]:11511")]
    [InlineData("fd00::12:11511", "fd00::12", 11511, "[fd00::12]:11511")]
    [InlineData("1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7:8", 11511, "[1:2:3:4:5:6:7:8]:11511")]
    [InlineData("1:2:3:4:5:6:7:8:7000", "1:2:3:4:5:6:7:8", 7000, "[1:2:3:4:5:6:7:8]:7000")]
    [InlineData("fd00::12:abcd", "fd00::12:abcd", 11511, "[fd00::12:abcd]:11511")]
    [InlineData("[2001:DB8:0:0::1]:1", "2001:db8::1", 1, "[2001:db8::1]:1")]
    [InlineData("[::ffff:10.0.0.4]:1", "10.0.0.4", 1, "10.0.0.4:1")]
    [InlineData("Node-1.Example:7000", "node-1.example", 7000, "node-1.example:7000")]
    [InlineData("node_1", "node_1", 11511, "node_1:11511")]
    [InlineData("localhost.", "localhost.", 11511, "localhost.:11511")]
    [InlineData("10.example", "10.example", 11511, "10.example:11511")]
    [InlineData("ws://Node-1.Example/gossip", "node-1.example", 80, "ws://node-1.example/gossip")]
    [InlineData("wss://node-1:7000/a/b", "node-1", 7000, "wss://node-1:7000/a/b")]
    [InlineData("HTTP://10.0.0.4", "10.0.0.4", 80, "http://10.0.0.4/")]
    [InlineData("https://[2001:db8::1]:8443/gossip", "2001:db8::1", 8443, "https://[2001:db8::1]:8443/gossip")]
    [InlineData("https://node_1:443/x", "node_1", 443, "https://node_1/x")]
    [InlineData("10.0.0.4|WSS://node-1.example/gossip", "10.0.0.4", 11511, "10.0.0.4:11511|wss://node-1.example/gossip")]
    [InlineData("http://node-1/x | [2001:db8::1]:7000", "2001:db8::1", 7000, "[2001:db8::1]:7000|http://node-1/x")]
    [InlineData("node-1:443|https://node-1/", "node-1", 443, "node-1:443|https://node-1/")]
    [InlineData("srv+_gossip._tcp.Example", "_gossip._tcp.example", 0, "srv+_gossip._tcp.example")]
    [InlineData("SRV+name.", "name.", 0, "srv+name.")]
    [InlineData("srv+https://Gossip.Example/x", "gossip.example", 0, "srv+https://gossip.example/x")]
    [InlineData("srv+ws://gossip", "gossip", 0, "srv+ws://gossip/")]
    public void Address_is_read_in_each_accepted_notation(string text, string host, int port, string canonical)
    {
        var address = GossipAddress.Parse(text);

        Assert.Equal(host, address.Host);
        Assert.Equal(port, address.Port);
        Assert.Equal(canonical, address.ToString());
        Assert.Equal(address, GossipAddress.Parse(canonical));
        Assert.True(GossipAddress.TryParse(text, out var again));
        Assert.Equal(address, again);
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData("   ", "empty")]
    [InlineData(":7000", "host is empty")]
    [InlineData("node:", "port after ':' is missing")]
    [InlineData("node:0", "port 0 is out of range (1 to 65535)")]
    [InlineData("node:65536", "port 65536 is out of range")]
    [InlineData("node:99999999999999999999", "out of range")]
    [InlineData("node:-1", "port '-1' is not a number")]
    [InlineData("node:http", "port 'http' is not a number")]
    [InlineData("node:+80", "not a number")]
    [InlineData("fd00::12:7000", "write [fd00::12]:7000 or [fd00::12:7000]:11511")]
    [InlineData("fd00::12:99999", "port 99999 is out of range")]
    [InlineData("::1:", "port after ':' is missing")]
    [InlineData("::", "cannot be connected to")]
    [InlineData("a:b:c", "more than one ':'")]
    [InlineData("https://fd00::1/x", "needs brackets, as in https://[::1]:8443/gossip")]
    [InlineData("[::1", "closing ']'")]
    [InlineData("[::1]7000", "may follow ']'")]
    [InlineData("[10.0.0.4]:7000", "not an IPv6 address")]
    [InlineData("[]:7000", "not an IPv6 address")]
    [InlineData("[fe80::1%eth0]:7000", "zone")]
    [InlineData("10.0.0.256:7000", "not an IPv4 address")]
    [InlineData("10.0.0", "not an IPv4 address")]
    [InlineData("010.0.0.1", "not an IPv4 address")]
    [InlineData("7000", "not an IPv4 address")]
    [InlineData("0.0.0.0:7000", "cannot be connected to")]
    [InlineData("[::]:7000", "cannot be connected to")]
    [InlineData("no de", "character ' '")]
    [InlineData("*:7000", "character '*'")]
    [InlineData("nöde", "character 'ö'")]
    [InlineData("a..b", "between dots is empty")]
    [InlineData("srv+", "the name after 'srv+' is missing")]
    [InlineData("srv+gossip.example:7000", "the port of an 'srv+' address comes from DNS")]
    [InlineData("srv+10.0.0.4", "IP addresses have no SRV records")]
    [InlineData("srv+a..b", "between dots is empty")]
    [InlineData("srv+https://gossip.example:8443/x", "the port of an 'srv+' address comes from DNS; leave the port out")]
    [InlineData("srv+https://[::1]/x", "IP addresses have no SRV records")]
    [InlineData("srv+srv+name", "character '+'")]
    [InlineData("srv+ftp://name", "the scheme 'ftp://' is unknown")]
    [InlineData("http://", "the host is empty")]
    [InlineData("http:///x", "the host is empty")]
    [InlineData("http://node:0/x", "port 0 is out of range (1 to 65535)")]
    [InlineData("http://node:99999/x", "out of range")]
    [InlineData("ws://010.0.0.1/x", "not an IPv4 address")]
    [InlineData("ws://0.0.0.0/x", "cannot be connected to")]
    [InlineData("ws://nöde/x", "character 'ö'")]
    [InlineData("wss://node/x#part", "'?' or '#' part is not allowed")]
    [InlineData("wss://node/x#y", "'?' or '#' part is not allowed")]
    [InlineData("https://[fe80::1%eth0]/x", "zone")]
    [InlineData("10.0.0.4:7000|10.0.0.5:7000", "'|' joins the socket address and the URL of one node")]
    [InlineData("ws://node|wss://node", "'|' joins the socket address and the URL of one node")]
    [InlineData("10.0.0.4|ws://node|http://node", "'|' joins the socket address and the URL of one node")]
    [InlineData("|ws://node", "an address next to '|' is empty")]
    [InlineData("10.0.0.4:x|ws://node", "the port 'x' is not a number")]
    [InlineData("srv+name|ws://node", "'srv+' refers to many nodes")]
    [InlineData("tcp://node:7000", "the scheme 'tcp://' is unknown; leave it out")]
    public void Invalid_address_error_names_the_problem(string text, string problem)
    {
        var error = Assert.Throws<GossipAddressException>(() => GossipAddress.Parse(text));

        Assert.IsAssignableFrom<GossipException>(error);
        Assert.Contains($"'{text}'", error.Message, StringComparison.Ordinal);
        Assert.Contains(problem, error.Message, StringComparison.Ordinal);
        Assert.Contains("10.0.0.4:11511", error.Message, StringComparison.Ordinal);
        Assert.False(GossipAddress.TryParse(text, out var address));
        Assert.Null(address);
    }

    [Fact]
    public void Name_too_long_for_dns_is_refused_with_a_short_error()
    {
        Assert.False(GossipAddress.TryParse(new string('a', 64), out _));
        Assert.False(GossipAddress.TryParse(string.Join('.', Enumerable.Repeat(new string('a', 63), 5)), out _));
        Assert.False(GossipAddress.TryParse(null, out _));
        var error = Assert.Throws<GossipAddressException>(() => GossipAddress.Parse(new string('a', 100_000)));
        Assert.True(error.Message.Length < 1000);
    }

    [Theory]
    [InlineData("0.0.0.0:0")]
    [InlineData("[::]:0")]
    [InlineData("127.0.0.1:0")]
    public void Bind_address_accepts_any_host_and_port_zero(string text) => Assert.Equal(text, GossipAddress.ParseBind(text).ToString());

    [Theory]
    [InlineData("ws://127.0.0.1:80/x")]
    [InlineData("127.0.0.1:80|ws://127.0.0.1:80/x")]
    [InlineData("srv+name")]
    public void Bind_address_refuses_urls_and_services(string text)
    {
        var error = Assert.Throws<GossipAddressException>(() => GossipAddress.ParseBind(text));
        Assert.Contains("only an IP address or a host name", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(":7000", 7000)]
    [InlineData("*:7000", 7000)]
    [InlineData("7000", 7000)]
    [InlineData("*", GossipAddress.DefaultPort)]
    public void Bind_address_without_a_host_is_refused_with_the_right_spelling(string text, int port) =>
        Assert.Contains(
            $"write 0.0.0.0:{port} for all addresses",
            Assert.Throws<GossipAddressException>(() => GossipAddress.ParseBind(text)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Address_distinguishes_services_urls_and_sockets()
    {
        Assert.True(GossipAddress.Parse("srv+name").IsService);
        Assert.True(GossipAddress.Parse("srv+https://name/x").IsService);
        Assert.False(GossipAddress.Parse("https://name/x").IsService);
        Assert.False(GossipAddress.Parse("https://10.0.0.4/x").HasSocket);
        Assert.Null(GossipAddress.Parse("https://10.0.0.4/x").Ip);
        Assert.True(GossipAddress.Parse("10.0.0.4|https://10.0.0.4/x").HasSocket);
        Assert.NotEqual(GossipAddress.Parse("node:443|https://node/"), GossipAddress.Parse("https://node/"));
        Assert.NotEqual(GossipAddress.Parse("srv+https://node/x"), GossipAddress.Parse("srv+https://node/y"));
    }

    [Fact]
    public void TryParse_never_throws_for_random_text()
    {
        const string alphabet = "[]:.%|+/0123456789abcz_-* \0é";
        var random = new Random(1);
        for (var round = 0; round < 20_000; round++)
        {
            var text = string.Concat(Enumerable.Range(0, random.Next(20)).Select(_ => alphabet[random.Next(alphabet.Length)]));
            if (GossipAddress.TryParse(text, out var address))
            {
                Assert.Equal(address, GossipAddress.Parse(address.ToString()));
                Assert.InRange(address.Port, 1, IPEndPoint.MaxPort);
            }
        }
    }

    [Theory]
    [InlineData("ws://node:80/gossip", "ws://node/gossip", "node", 80)]
    [InlineData("WSS://Node.example:8443/a/b", "wss://node.example:8443/a/b", "node.example", 8443)]
    public async Task Url_resolves_to_one_endpoint_without_a_socket(string text, string spelled, string host, int port)
    {
        var address = GossipAddress.Parse(text);
        Assert.Equal((spelled, host, port), (address.ToString(), address.Host, address.Port));
        var endpoint = Assert.Single(await new SeedResolver().ResolveAsync(address, TestContext.Current.CancellationToken));
        Assert.Equal((false, spelled), (endpoint.HasSocket, endpoint.ToString()));
        Assert.Throws<GossipAddressException>(() => GossipAddress.ParseBind(text));
    }
}
