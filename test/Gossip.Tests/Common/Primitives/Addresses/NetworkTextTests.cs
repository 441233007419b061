using System.Net;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Tests.Hostile;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Primitives.Addresses;

public sealed class NetworkTextTests
{
    [Theory]
    [InlineData("10.0.0.0/8", "10.255.1.2", true)]
    [InlineData("10.0.0.0/8", "11.0.0.1", false)]
    [InlineData("10.0.0.0/8", "::ffff:10.1.2.3", true)]
    [InlineData("192.168.1.128/25", "192.168.1.127", false)]
    [InlineData("192.168.1.128/25", "192.168.1.128", true)]
    [InlineData("127.0.0.1", "127.0.0.1", true)]
    [InlineData("127.0.0.1", "127.0.0.2", false)]
    [InlineData("0.0.0.0/0", "203.0.113.7", true)]
    [InlineData("0.0.0.0/0", "2001:db8::1", false)]
    [InlineData("::/0", "203.0.113.7", true)]
    [InlineData("fd00::/8", "fdab::7", true)]
    [InlineData("fd00::/8", "fe80::7", false)]
    [InlineData("2001:db8::1", "2001:db8::1", true)]
    [InlineData("2001:db8::1/128", "2001:db8::2", false)]
    public void Network_contains_only_its_own_addresses(string network, string address, bool expected) =>
        Assert.Equal(
            expected,
            new SourceAddressFilter([network], TimeProvider.System, NullLogger.Instance).SourceFilter!(NodeEndpoint.From(IPAddress.Parse(address), 7)));

    [Theory]
    [InlineData("")]
    [InlineData("example.org/8")]
    [InlineData("10.0.0.0/")]
    [InlineData("10.0.0.0/33")]
    [InlineData("10.0.0.0/-1")]
    [InlineData("fd00::/129")]
    [InlineData("fe80::1%3/64")]
    [InlineData("10.1.2.3/8")]
    [InlineData("192.168/16")]
    [InlineData("10/8")]
    [InlineData("010.0.0.0/8")]
    [InlineData("fd00::1/8")]
    [InlineData("10.0.0.0")]
    [InlineData("192.168")]
    [InlineData("fd00::")]
    public void Invalid_network_is_refused_with_a_hint(string network)
    {
        Assert.Contains("as in 10.0.0.0/8", Assert.Throws<GossipAddressException>(() => NetworkText.Parse(network)).Message, StringComparison.Ordinal);
        var failure = Assert.Single(GossipOptionsValidator.Check(new GossipOptions { AllowedNetworks = { network } }));
        Assert.StartsWith("AllowedNetworks: ", failure, StringComparison.Ordinal);
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Network_parser_reads_or_refuses_any_text()
    {
        var taken = 0;
        foreach (var text in MutatedText.Of("10.0.0.0/8", "192.168.1.128/25", "fd00::/8", "2001:db8::1", "::ffff:10.0.0.0/104", "127.0.0.1"))
        {
            try
            {
                var range = NetworkText.Parse(text);
                Assert.True(range.Contains(range.BaseAddress));
                taken++;
            }
            catch (GossipAddressException)
            {
                // What most of them are.
            }
        }

        Assert.True(taken > 100, $"{taken} networks");
    }
}
