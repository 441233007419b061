using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>Tests how connections open, are used and close, over plain TCP. Also tests which connection <c>ConnectionTable</c> uses for each peer.</summary>
[Real]
public class StreamConnectionTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);

    [Fact]
    public async Task Incomplete_frame_counts_as_arriving_until_its_bytes_stop()
    {
        var clock = new Messaging.TestClock();
        await using var node = LoopbackNode.Start(options => options with { TimeProvider = clock });
        using var sender = await node.ConnectStrangerAsync();
        Assert.False(node.Transport.IsReceivingFrom(LoopbackNode.AnyPort));

        await sender.SendAsync(new byte[] { 9, 0, 0, 0, 1 }, TestContext.Current.CancellationToken);
        await Awaiting.UntilAsync(() => node.Transport.IsReceivingFrom(LoopbackNode.AnyPort));
        Assert.False(node.Transport.IsReceivingFrom(NodeEndpoint.NotListening));
        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.False(node.Transport.IsReceivingFrom(LoopbackNode.AnyPort));
    }

    [Fact]
    public async Task Dial_to_a_closed_port_returns_frames_and_the_next_send_redials()
    {
        await using var node = Start();
        var gone = Start();
        var to = gone.Endpoint;
        await gone.DisposeAsync();

        // A dial may fail between two frames, and the second frame then dials again. In both cases both frames are reported as undeliverable.
        for (byte i = 0; i < 2; i++)
        {
            Assert.True(node.Transport.TrySendFrame(to, [i]));
        }

        List<byte> missing = [0, 1]; // two connections report in any order
        for (byte i = 0; i < 2; i++)
        {
            var (peer, packet, error) = await node.Sink.Undeliverable.NextAsync();
            Assert.Equal(to, peer);
            Assert.True(missing.Remove(Assert.Single(packet)));
            Assert.Equal(SocketError.ConnectionRefused, Assert.IsType<SocketException>(error).SocketErrorCode);
        }

        Assert.False(node.Sink.Disconnects.Reader.TryRead(out _));
        await using var back = Start(options => options with { BindEndpoint = to });
        await Awaiting.UntilAsync(() =>
            node.Transport.TrySendFrame(to, [7]) && back.Counters.FramesIn.Value > 0);
    }

    [Fact]
    public async Task Bound_connection_carries_frames_without_another_dial()
    {
        await using var one = Start();
        await using var other = Start();
        one.Transport.TrySendFrame(other.Endpoint, [1]);
        var (accepted, _) = await other.Sink.Frames.NextAsync();

        other.Transport.BindConnection(accepted, one.Endpoint);
        Assert.Equal(one.Endpoint, accepted.Peer);
        Assert.True(other.Transport.TrySendFrame(one.Endpoint, [2]));

        Assert.Equal([2], (await one.Sink.Frames.NextAsync()).Packet);
        Assert.Equal(0, one.Counters.ConnectionsAccepted.Value);
        Assert.Equal(0, other.Counters.ConnectionsDialled.Value);
    }

    [Fact]
    public async Task Peer_with_two_addresses_uses_one_connection()
    {
        await using var one = Start();
        await using var other = Start(options => options with { BindEndpoint = NodeEndpoint.FromIpv4(0, 0) });
        var dialled = NodeEndpoint.FromIpv4(0x7F000001, other.Endpoint.Port);
        var advertised = NodeEndpoint.FromIpv4(0x7F000002, other.Endpoint.Port);
        one.Transport.TrySendFrame(dialled, [1]);
        var (accepted, _) = await other.Sink.Frames.NextAsync();
        accepted.TrySend([2]);
        var (connection, _) = await one.Sink.Frames.NextAsync();

        one.Transport.BindConnection(connection, advertised);
        one.Transport.TrySendFrame(advertised, [3]);
        one.Transport.TrySendFrame(dialled, [4]);

        Assert.Equal((accepted.Id, 3), await NextAsync(other));
        Assert.Equal((accepted.Id, 4), await NextAsync(other));
        Assert.Equal(1, one.Counters.ConnectionsDialled.Value);
    }

    [Fact]
    public async Task Simultaneous_dials_leave_a_fallback_connection()
    {
        await using var one = Start();
        await using var other = Start();
        one.Transport.TrySendFrame(other.Endpoint, [1]);
        other.Transport.TrySendFrame(one.Endpoint, [2]);
        var (atOther, _) = await other.Sink.Frames.NextAsync();
        var (atOne, _) = await one.Sink.Frames.NextAsync();
        one.Transport.BindConnection(atOne, other.Endpoint);
        other.Transport.BindConnection(atOther, one.Endpoint);

        // Each node continues to use the connection that it dialled.
        one.Transport.TrySendFrame(other.Endpoint, [3]);
        other.Transport.TrySendFrame(one.Endpoint, [4]);
        Assert.Equal((atOther.Id, 3), await NextAsync(other));
        Assert.Equal((atOne.Id, 4), await NextAsync(one));

        // The connection that one dialled breaks: the one it accepted carries on.
        atOther.Close(new IOException("cut"));
        await one.Sink.Disconnects.NextAsync();
        one.Transport.TrySendFrame(other.Endpoint, [5]);
        var (connection, packet) = await other.Sink.Frames.NextAsync();
        Assert.Equal([5], packet);
        Assert.Equal(one.Endpoint, connection.Peer);
        Assert.Equal(1, one.Counters.ConnectionsDialled.Value);
        Assert.Equal(1, other.Counters.ConnectionsDialled.Value);
    }

    [Fact]
    public async Task Frames_sent_by_both_sides_at_once_all_arrive()
    {
        const int count = 500;
        await using var one = Start();
        await using var other = Start();
        await Task.WhenAll(
            Parallel.ForAsync(0, count, async (_, token) => await one.Transport.SendFrameAsync(other.Endpoint, new byte[100], token)),
            Parallel.ForAsync(0, count, async (_, token) => await other.Transport.SendFrameAsync(one.Endpoint, new byte[100], token))).InTime();

        for (var i = 0; i < count; i++)
        {
            await one.Sink.Frames.NextAsync();
            await other.Sink.Frames.NextAsync();
        }
    }

    [Fact]
    public async Task Orderly_close_delivers_queued_frames_and_reports_once()
    {
        await using var one = Start();
        await using var other = Start();
        one.Transport.TrySendFrame(other.Endpoint, [1]);
        var (accepted, _) = await other.Sink.Frames.NextAsync();
        for (byte i = 0; i < 100; i++)
        {
            Assert.True(accepted.TrySend([i]));
        }

        accepted.Close(null);

        Assert.False(accepted.TrySend([1]));
        for (byte i = 0; i < 100; i++)
        {
            Assert.Equal([i], (await one.Sink.Frames.NextAsync()).Packet);
        }

        Assert.Equal((accepted, null), await other.Sink.Disconnects.NextAsync());
        Assert.Null((await one.Sink.Disconnects.NextAsync()).Error);
        await Awaiting.UntilAsync(() => other.Counters.ConnectionsClosed.Value > 0); // counted after the sink was told
        Assert.False(other.Sink.Disconnects.Reader.TryRead(out _));
        Assert.False(other.Sink.Undeliverable.Reader.TryRead(out _));
        Assert.Equal(0, other.Counters.ConnectionsOpen);
    }

    [Fact]
    public async Task Handler_that_fails_or_hangs_affects_only_its_connection()
    {
        await using var node = Start();
        await using var failing = Start();
        await using var hanging = Start();
        node.Sink.Handler = async (connection, token) =>
        {
            if (connection.Id == 1)
            {
                throw new InvalidOperationException("handler");
            }

            await Task.Delay(Timeout.Infinite, token);
        };

        failing.Transport.TrySendFrame(node.Endpoint, [1]);
        await node.Sink.Frames.NextAsync();
        var (_, error) = await node.Sink.Disconnects.NextAsync();
        Assert.IsType<InvalidOperationException>(error);

        hanging.Transport.TrySendFrame(node.Endpoint, [2]);
        var (connection, _) = await node.Sink.Frames.NextAsync();
        var cause = new IOException("enough");
        connection.Close(cause);
        Assert.Equal((connection, cause), await node.Sink.Disconnects.NextAsync());
    }

    [Fact]
    public async Task Idle_connection_closes_and_the_next_send_redials()
    {
        await using var one = Start(options => options with { IdleTimeout = TimeSpan.FromSeconds(1) }); // it also limits a write
        await using var other = Start();
        one.Transport.TrySendFrame(other.Endpoint, [1]);

        Assert.Null((await one.Sink.Disconnects.NextAsync()).Error);
        Assert.Null((await other.Sink.Disconnects.NextAsync()).Error);

        one.Transport.TrySendFrame(other.Endpoint, [2]);
        Assert.Equal([1], (await other.Sink.Frames.NextAsync()).Packet);
        Assert.Equal([2], (await other.Sink.Frames.NextAsync()).Packet);
        Assert.Equal(2, one.Counters.ConnectionsDialled.Value);
    }

    [Fact]
    public async Task Extra_idle_connection_closes_and_the_used_one_stays()
    {
        await using var one = Start(options => options with { RedundantIdleTimeout = Short });
        await using var other = Start();
        one.Transport.TrySendFrame(other.Endpoint, [1]);
        other.Transport.TrySendFrame(one.Endpoint, [2]);
        await other.Sink.Frames.NextAsync(); // the other connection is open, too
        var (extra, _) = await one.Sink.Frames.NextAsync();
        one.Transport.BindConnection(extra, other.Endpoint);

        Assert.Equal((extra, null), await one.Sink.Disconnects.NextAsync());
        await Awaiting.UntilAsync(() => one.Counters.ConnectionsClosed.Value > 0); // counted after the sink was told
        Assert.Equal(1, one.Counters.ConnectionsOpen);
    }

    /// <summary>Sets what connections run over.</summary>
    private protected virtual TransportOptions Over(TransportOptions options) => options;

    private LoopbackNode Start(Func<TransportOptions, TransportOptions>? change = null) =>
        LoopbackNode.Start(options => Over(change?.Invoke(options) ?? options));

    private static async Task<(long Connection, byte First)> NextAsync(LoopbackNode node)
    {
        var (connection, packet) = await node.Sink.Frames.NextAsync();
        return (connection.Id, packet[0]);
    }
}
