using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

[Real]
public sealed class FailFastConnectTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Address_that_refuses_is_followed_by_the_next()
    {
        LoopbackNode.SkipWithOneLoopbackAddress();
        await using var node = LoopbackNode.Start();
        using var socket = await FailFastConnect.ConnectAsync([IPAddress.Parse("127.0.0.2"), IPAddress.Loopback], node.Endpoint.Port, Token);
        Assert.Equal(node.Endpoint.ToIPEndPoint(), socket.RemoteEndPoint);
    }

    [Fact]
    [Long]
    public Task Closed_port_is_told_from_a_silent_one_without_a_refusal() => NetworkNamespace.RunAsync(typeof(FailFastConnectTests), nameof(Without_answers));

    internal static async Task Without_answers()
    {
        await NetworkNamespace.FilterAsync("--append INPUT --protocol tcp --jump DROP");
        using var closed = new ClosedPort();
        await using var silent = LoopbackNode.Start();
        Func<IPEndPoint, CancellationToken, Task>[] dials =
        [
            static (target, token) => EventLoopSocket.ConnectAsync(NodeEndpoint.From(target), isMarked: false, token).AsTask(),
            static (target, token) => FailFastConnect.ConnectAsync([target.Address], target.Port, token),
        ];
        foreach (var dial in dials)
        {
            var error = await Assert.ThrowsAsync<SocketException>(() => dial(closed.Endpoint, Token));
            Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);

            using var timeout = new CancellationTokenSource(FailFastConnect.Grace * 10);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dial(silent.Endpoint.ToIPEndPoint(), timeout.Token));
        }
    }
}
