using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

[Real]
public sealed class MssMarkerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)] // as the connection that a proxy opens
    public async Task Accepted_socket_shows_whether_its_dial_was_marked(bool isMarked)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Only Linux sets and reads the mark.");
        var token = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();

        using var dialled = await EventLoopSocket.ConnectAsync(NodeEndpoint.From((IPEndPoint)listener.LocalEndpoint), isMarked, token);
        using var accepted = new EventLoopSocket(await listener.AcceptSocketAsync(token));

        Assert.Equal(isMarked, accepted.IsMarked);
    }
}
