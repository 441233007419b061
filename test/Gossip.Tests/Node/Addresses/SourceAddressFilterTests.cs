using System.Net.Sockets;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Addresses;

/// <summary>Packets and connections from outside the allowed networks are dropped before they are read.</summary>
[Real]
public sealed class SourceAddressFilterTests
{
    private const string Elsewhere = "203.0.113.0/24";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_within_the_networks_form_a_cluster(bool tcpOnly)
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAloneAsync(options => Allow(options, "127.0.0.0/8"));
        var b = await cluster.JoinAsync(a, options => Allow(options, "::/0"));

        Assert.Equal(0, a.Gate.Refused + b.Gate.Refused);

        void Allow(GossipOptions options, string network)
        {
            options.AllowedNetworks.Add(Elsewhere);
            options.AllowedNetworks.Add(network);
            options.TcpOnly = tcpOnly;
        }
    }

    [Fact]
    public async Task Packets_from_other_networks_are_dropped_counted_and_logged_once()
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync(options => options.AllowedNetworks.Add(Elsewhere), logs);
        using var stranger = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        for (var i = 0; i < 20; i++)
        {
            await stranger.SendToAsync(new byte[] { 1, 2, 3 }, node.View.Local.Address, Cancellation);
        }

        await Awaiting.UntilAsync(() => node.Gate.Refused >= 20);
        using var connection = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await connection.ConnectAsync(node.View.Local.Address, Cancellation);
        Assert.Equal(0, await connection.ReceiveAsync(new byte[1], Cancellation).AsTask().InTime()); // closed without an answer
        await Awaiting.UntilAsync(() => node.Gate.Refused >= 21);

        Assert.Equal(1, logs.Count("was dropped unread"));
        Assert.Contains("AllowedNetworks", await logs.FirstAsync("was dropped unread"), StringComparison.Ordinal);
        Assert.Equal(0, node.Runtime.Sockets.Counters.ConnectionsAccepted.Value);
    }
}
