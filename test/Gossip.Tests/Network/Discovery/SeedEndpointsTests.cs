using System.Net;
using Gossip.Discovery;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Discovery;

public sealed class SeedEndpointsTests
{
    [Theory]
    [InlineData("127.0.0.1:7000", "127.0.0.1:7000 [::1]:7000", "")] // localhost, at the node itself
    [InlineData("127.0.0.1:7001", "127.0.0.1:7000 [::1]:7000", "127.0.0.1:7000 [::1]:7000")] // localhost, at a node that is absent
    [InlineData("127.0.0.1:7001", "127.0.0.1:8000 [::1]:8000", "")] // localhost, at a member
    [InlineData("127.0.0.2:7000", "127.0.0.2:7000 127.0.0.3:7000", "127.0.0.3:7000")] // two nodes behind one name
    [InlineData("10.0.0.4:7000", "127.0.1.1:7000", "")] // the machine's own name on Debian
    [InlineData("10.0.0.4:7000", "127.0.1.1:7001", "127.0.1.1:7001")]
    [InlineData("10.0.0.4:7000", "10.0.0.4:7000 10.0.0.5:7000 [2001:db8::4]:7000", "10.0.0.5:7000 [2001:db8::4]:7000")]
    public void Endpoints_of_this_node_and_of_members_are_left_out(string self, string endpoints, string unknown)
    {
        var member = Read("127.0.0.1:8000");
        var found = SeedEndpoints.SelectUnknown([.. endpoints.Split(' ').Select(Read)], Read(self), endpoint => endpoint == member);
        Assert.Equal(unknown, string.Join(' ', found));
    }

    private static NodeEndpoint Read(string text) => NodeEndpoint.From(IPEndPoint.Parse(text));
}
