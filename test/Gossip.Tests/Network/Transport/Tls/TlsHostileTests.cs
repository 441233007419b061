using System.Net.Sockets;
using Gossip.Tests.Messaging;
using Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Transport.Tls;

/// <summary>Tests a TLS port against invalid, unfinished and silent connections.</summary>
[Real]
public sealed class TlsHostileTests
{
    private const int Rounds = 300;
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);
    private static readonly byte[] HalfHello = [22, 3, 1, 1, 0, 1, 0, 0, 252, 3, 3];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(11)]
    public async Task Unfinished_handshake_is_closed_after_a_deadline(int bytes)
    {
        await using var node = Start(options => options with { FirstFrameTimeout = Short });
        using var slow = await node.ConnectStrangerAsync();
        await slow.SendAsync(HalfHello.AsMemory(0, bytes), Cancel);
        await AssertClosedAsync(slow);
        Assert.Equal(0, node.Counters.ConnectionsAccepted.Value);
        Assert.False(node.Sink.Frames.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Silence_after_the_handshake_closes_the_connection()
    {
        var clock = new TestClock();
        await using var node = Start(options => options with { TimeProvider = clock });
        using var socket = await node.ConnectStrangerAsync();
        await using var stream = await TlsStranger.ShakeHandsAsync(socket);
        clock.Advance(new TransportOptions { BindEndpoint = LoopbackNode.AnyPort }.FirstFrameTimeout);
        await AssertClosedAsync(socket);
        Assert.Equal(0, node.Counters.ConnectionsAccepted.Value);
    }

    [Fact]
    public async Task Unfinished_handshakes_are_limited_and_members_still_connect()
    {
        const int places = 4;
        await using var node = Start(options => options with { MaxHandshakes = places, FirstFrameTimeout = TimeSpan.FromMinutes(5) });
        await using var member = Start();
        List<Socket> slow = [];
        for (var i = 0; i < 3 * places; i++)
        {
            slow.Add(await node.ConnectStrangerAsync());
        }

        await Task.WhenAll(slow.Take(2 * places).Select(AssertClosedAsync)).InTime(); // the oldest first
        member.Transport.TrySendFrame(node.Endpoint, [1]);
        Assert.Equal([1], (await node.Sink.Frames.NextAsync()).Packet);
        slow.ForEach(static socket => socket.Dispose());
    }

    [Fact]
    public async Task Plaintext_on_a_tls_port_is_answered_with_an_alert()
    {
        await using var node = Start();
        using var stranger = await node.ConnectStrangerAsync();
        await stranger.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray(), Cancel);
        var answer = new byte[16];
        Assert.Equal(TlsRecord.UnexpectedMessageAlert.Length, await stranger.ReceiveAsync(answer, Cancel));
        Assert.Equal(TlsRecord.UnexpectedMessageAlert.ToArray(), answer[..TlsRecord.UnexpectedMessageAlert.Length]);
    }

    [Fact]
    public async Task Random_bytes_close_only_their_own_connection()
    {
        await using var node = Start();
        await using var member = Start();
        var random = new Random(1);
        for (var i = 0; i < Rounds; i++)
        {
            var garbage = new byte[random.Next(5, 600)];
            random.NextBytes(garbage);
            HalfHello.AsSpan(0, Math.Min(random.Next(HalfHello.Length + 1), garbage.Length)).CopyTo(garbage); // more or less like TLS
            using var stranger = await node.ConnectStrangerAsync();
            await stranger.SendAsync(garbage, Cancel);
            stranger.Shutdown(SocketShutdown.Send);
        }

        await Awaiting.UntilAsync(() => node.Counters.AcceptErrors.Value == Rounds);
        member.Transport.TrySendFrame(node.Endpoint, [1]);
        Assert.Equal([1], (await node.Sink.Frames.NextAsync()).Packet);
        Assert.Equal(1, node.Counters.ConnectionsAccepted.Value);
    }

    private static LoopbackNode Start(Func<TransportOptions, TransportOptions>? change = null) => LoopbackNode.Start(options =>
    {
        var links = new TlsLinks(TestAuthority.Common.Options(), NullLogger.Instance) { Self = NodeId.Parse("000102030405060708090a0b0c0d0e0f") };
        options = options with { Dialer = links.Dial, AcceptedLinkFactory = links.Accept };
        return change?.Invoke(options) ?? options;
    });

    private static async Task AssertClosedAsync(Socket socket)
    {
        var buffer = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(buffer, Cancel).AsTask().InTime() > 0)
            {
                // The rest of a handshake.
            }
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
        {
            // As good as closed.
        }
    }
}
