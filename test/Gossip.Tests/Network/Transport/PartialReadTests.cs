using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>A link passes on the start of a large write before its end has arrived. Otherwise a slow transfer would look like a stall.</summary>
[Real]
public sealed class PartialReadTests
{
    private const int FrameBytes = 1 << 20;
    private const int ArrivedBytes = 20_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_of_a_large_WebSocket_frame_is_received(bool isOfDialer)
    {
        var token = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint, token);
        using var far = await listener.AcceptTcpClientAsync(token);
        using var socket = WebSocket.CreateFromStream(near.GetStream(), new WebSocketCreationOptions());
        using IByteLink link = isOfDialer
            ? new ApplicationLink(WebSocketStream.Create(socket, WebSocketMessageType.Binary), remote: default)
            : new WebSocketLink(socket, remote: default);

        await far.GetStream().WriteAsync(BeginFrame(), token);

        Assert.InRange(await link.ReceiveAsync(new byte[FrameBytes], token).AsTask().InTime(), 1, ArrivedBytes);
    }

    /// <summary>A final binary frame with a length of 64 bits (RFC 6455).</summary>
    private static byte[] BeginFrame()
    {
        var bytes = new byte[10 + ArrivedBytes];
        bytes[0] = 0x82;
        bytes[1] = 127;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(2), FrameBytes);
        return bytes;
    }
}
