using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Samples;
using Xunit;

namespace Gossip.Tests.Transport;

[Real]
public sealed class PortBinderTests
{
    private static readonly TransportOptions AnyPort = new() { BindEndpoint = LoopbackNode.AnyPort };

    [Fact]
    public async Task Port_zero_binds_tcp_and_udp_to_the_same_port()
    {
        await using var transport = SocketTransport.Bind(AnyPort);
        var endpoint = transport.LocalEndpoint.ToIPEndPoint();

        Assert.NotEqual(0, endpoint.Port);
        AssertTaken(endpoint, SocketType.Stream, ProtocolType.Tcp);
        AssertTaken(endpoint, SocketType.Dgram, ProtocolType.Udp);
    }

    /// <summary>As on Windows, the system's own choices lie in a block that is reserved for UDP. A random port may be taken, too.</summary>
    [Theory]
    [InlineData(SocketError.AccessDenied)]
    [InlineData(SocketError.AddressAlreadyInUse)]
    public void Port_zero_leaves_a_reserved_block(SocketError refusal)
    {
        var (isSystemChoice, randomPorts) = (false, 0);
        var (listener, datagrams) = PortBinder.Bind(AnyPort, (socket, endpoint) =>
        {
            var isTcp = socket.SocketType == SocketType.Stream;
            isSystemChoice = isTcp ? endpoint.Port == 0 : isSystemChoice;
            if (isTcp ? !isSystemChoice && ++randomPorts == 1 : isSystemChoice)
            {
                throw new SocketException((int)refusal);
            }

            socket.Bind(endpoint);
        });
        using (listener)
        using (datagrams)
        {
            Assert.Equal(listener!.LocalEndPoint, datagrams!.LocalEndPoint);
        }
    }

    [Fact]
    public async Task Port_is_bound_again_while_a_connection_lingers()
    {
        var options = AtReservedPort();
        var node = LoopbackNode.Start(_ => options);
        using var stranger = await node.ConnectStrangerAsync();
        await Awaiting.UntilAsync(() => node.Counters.ConnectionsOpen == 1);
        await node.DisposeAsync().AsTask().InTime();

        // A child process of another test holds a copy of the listener while it starts.
        await Awaiting.UntilAsync(() => !IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Contains(options.BindEndpoint.ToIPEndPoint()));
        await using var again = SocketTransport.Bind(options with { StreamOnly = true });
        Assert.Equal(options.BindEndpoint, again.LocalEndpoint);
    }

    [Fact]
    public async Task Stream_only_transport_leaves_the_udp_port_free()
    {
        await using var transport = SocketTransport.Bind(AtReservedPort() with { StreamOnly = true });

        Assert.True(transport.StreamOnly);
        using var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        udp.Bind(transport.LocalEndpoint.ToIPEndPoint());
    }

    [Fact]
    public void Taken_tcp_port_error_says_what_to_change()
    {
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ExclusiveAddressUse = true };
        other.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        other.Listen();

        AssertTakenMessage("TCP", NodeEndpoint.From((IPEndPoint)other.LocalEndPoint!));
    }

    [Fact]
    public void Taken_udp_port_error_says_what_to_change_and_tcp_is_freed()
    {
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ExclusiveAddressUse = true };
        var endpoint = AtReservedPort().BindEndpoint.ToIPEndPoint();
        other.Bind(endpoint);

        AssertTakenMessage("UDP", NodeEndpoint.From(endpoint));

        using var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ExclusiveAddressUse = true };
        tcp.Bind(endpoint);
        tcp.Listen();
    }

    [Fact]
    public void Foreign_bind_address_error_names_AdvertiseAddress()
    {
        var foreign = NodeEndpoint.From(IPAddress.Parse("203.0.113.7"), 0); // for documentation only (RFC 5737)

        var error = Assert.Throws<GossipBindException>(() => SocketTransport.Bind(new TransportOptions { BindEndpoint = foreign }));

        Assert.Contains("203.0.113.7 is not an address of this host", error.Message, StringComparison.Ordinal);
        Assert.Contains("AdvertiseAddress", error.Message, StringComparison.Ordinal);
        Assert.IsType<SocketException>(error.InnerException);
    }

    [Fact]
    public async Task Disposal_frees_the_port_and_closes_all_connections()
    {
        await using var peer = LoopbackNode.Start();
        var options = AtReservedPort();
        var node = LoopbackNode.Start(usual => usual with { BindEndpoint = options.BindEndpoint });
        Assert.True(node.Transport.TrySendFrame(peer.Endpoint, [1]));
        Assert.True(peer.Transport.TrySendFrame(node.Endpoint, [2]));
        await node.Sink.Frames.NextAsync();
        await peer.Sink.Frames.NextAsync();

        await Task.WhenAll(node.DisposeAsync().AsTask(), node.DisposeAsync().AsTask()).InTime();

        Assert.Equal(0, node.Counters.ConnectionsOpen);
        Assert.False(node.Transport.TrySendFrame(peer.Endpoint, [1]));
        node.Transport.TrySendDatagram(peer.Endpoint, [1]);
        await Assert.ThrowsAsync<ObjectDisposedException>(
            () => node.Transport.SendFrameAsync(peer.Endpoint, new byte[1], CancellationToken.None).AsTask());
        await using var again = SocketTransport.Bind(options);
        Assert.Equal(options.BindEndpoint, again.LocalEndpoint);
    }

    [Fact]
    public async Task Disposal_flushes_queued_frames()
    {
        await using var peer = LoopbackNode.Start();
        var node = LoopbackNode.Start(options => options with { FlushTimeout = TimeSpan.FromSeconds(30) });
        for (byte i = 0; i < 100; i++)
        {
            Assert.True(node.Transport.TrySendFrame(peer.Endpoint, [i]));
        }

        await node.DisposeAsync().AsTask().InTime();

        for (byte i = 0; i < 100; i++)
        {
            Assert.Equal([i], (await peer.Sink.Frames.NextAsync()).Packet);
        }

        Assert.Null((await peer.Sink.Disconnects.NextAsync()).Error);
    }

    [Fact]
    public async Task Disposal_does_not_wait_for_an_unresponsive_peer()
    {
        using var stuck = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        stuck.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        stuck.Listen();
        var node = LoopbackNode.Start();
        var to = NodeEndpoint.From((IPEndPoint)stuck.LocalEndPoint!);
        node.Transport.TrySendFrame(to, [1]);
        await Awaiting.UntilAsync(() => node.Counters.ConnectionsOpen == 1);

        await node.DisposeAsync().AsTask().InTime();

        await node.Sink.Disconnects.NextAsync();
        Assert.Equal(0, node.Counters.ConnectionsOpen);
    }

    /// <summary>A port from the system is free for one protocol only, and another test may get it as soon as it is closed.</summary>
    private static TransportOptions AtReservedPort() => new() { BindEndpoint = NodeEndpoint.From(IPAddress.Loopback, (ushort)FreePorts.FindConsecutive(1)) };

    private static void AssertTaken(IPEndPoint endpoint, SocketType type, ProtocolType protocol)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, type, protocol) { ExclusiveAddressUse = true };
        Assert.Throws<SocketException>(() => socket.Bind(endpoint));
    }

    private static void AssertTakenMessage(string protocol, NodeEndpoint endpoint)
    {
        var error = Assert.Throws<GossipBindException>(() => SocketTransport.Bind(new TransportOptions { BindEndpoint = endpoint }));

        Assert.Contains($"Cannot listen at {endpoint}: {protocol} port {endpoint.Port} is already in use", error.Message, StringComparison.Ordinal);
        Assert.Contains("BindAddress", error.Message, StringComparison.Ordinal);
        Assert.Contains("port 0", error.Message, StringComparison.Ordinal);
        Assert.Contains("Stop the other process", error.Message, StringComparison.Ordinal);
        Assert.IsAssignableFrom<GossipException>(error);
        Assert.IsType<SocketException>(error.InnerException);
    }
}
