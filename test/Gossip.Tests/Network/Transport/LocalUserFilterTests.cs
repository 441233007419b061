using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>A node without a key beside sockets of another user.</summary>
[Real]
public sealed class LocalUserFilterTests
{
    private const string Refusal = "because it runs as the user 65534";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("  0: 0100007F:2CF7 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 156 1", "127.0.0.1:11511 0.0.0.0:0 1000")]
    [InlineData("  1: 0100007F:9C40 0100007F:2CF7 06 00000000:00000000 03:00000F00 00000000     0        0 0 3", "127.0.0.1:40000 127.0.0.1:11511 ")]
    [InlineData(
        "  2: 0000000000000000FFFF00000100007F:9C40 00000000000000000000000001000000:2CF7 01 00000000:00000000 00:00000000 00000000 7 0 99 1",
        "127.0.0.1:40000 [::1]:11511 7")]
    public void Row_has_its_endpoints_and_no_user_once_it_is_closed(string line, string expected)
    {
        var row = SocketTable.Parse(line);

        Assert.Equal(expected, $"{row.Local} {row.Remote} {row.User}");
    }

    [Theory]
    [InlineData(SocketType.Stream)]
    [InlineData(SocketType.Dgram)]
    public async Task Socket_of_another_user_is_refused_unread(SocketType type)
    {
        using var log = new LogLines();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(logs: log);
        using var stranger = OtherUser.Open(type);

        await stranger.ConnectAsync(node.View.Local.Address, Token);
        await stranger.SendAsync(new byte[100], Token);

        Assert.Contains($"{((IPEndPoint)stranger.LocalEndPoint!).Port} was refused", await log.FirstAsync(Refusal), StringComparison.Ordinal);
        await cluster.JoinAsync(node);
    }

    [Fact]
    public async Task Connection_of_another_user_is_closed()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        using var stranger = OtherUser.Open(SocketType.Stream);

        await stranger.ConnectAsync(node.View.Local.Address, Token);

        Assert.Equal(0, await stranger.ReceiveAsync(new byte[1]).InTime());
    }

    [Fact]
    public async Task Listener_of_another_user_gets_no_byte()
    {
        using var log = new LogLines();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(logs: log);
        using var stranger = OtherUser.Open(SocketType.Stream);
        stranger.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        stranger.Listen();

        var result = Assert.Single(await node.JoinAsync([$"{stranger.LocalEndPoint}"], Token));

        using var accepted = await stranger.AcceptAsync(Token);
        var received = 0;
        await Record.ExceptionAsync(async () => received = await accepted.ReceiveAsync(new byte[1], Token));
        Assert.Equal((false, 0, 1), (result.Succeeded, received, log.Count(Refusal)));
    }

    [Fact]
    public async Task Closed_socket_does_not_pass_for_one_of_root()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var stranger = OtherUser.Open(SocketType.Stream);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        await stranger.ConnectAsync(listener.LocalEndPoint!, Token);
        using var accepted = await listener.AcceptAsync(Token);
        var gate = new LocalUserFilter(OtherUser.Id, TimeProvider.System, new LogLines());
        Assert.True(gate.AdmitsConnection((IPEndPoint)accepted.RemoteEndPoint!, (IPEndPoint)accepted.LocalEndPoint!));

        stranger.Dispose();

        Assert.False(gate.AdmitsConnection((IPEndPoint)accepted.RemoteEndPoint!, (IPEndPoint)accepted.LocalEndPoint!));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Key_or_AllowPlaintext_takes_the_place_of_the_check(bool hasKey, bool allowsPlaintext)
    {
        var options = new GossipOptions { AllowPlaintext = allowsPlaintext };
        if (hasKey)
        {
            options.EncryptionKeys.Add(GossipKeys.Generate());
        }

        await using var node = GossipNode.Create(options);

        Assert.Null(node.Gate.Users);
    }
}
