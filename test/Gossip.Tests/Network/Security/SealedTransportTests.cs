using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Transport;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Security;

[Real]
public sealed class SealedTransportTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task Packet_arrives_unchanged_by_each_send_method(bool keyed, bool streamOnly)
    {
        string[] keys = keyed ? [SealBench.Key] : [];
        await using var a = new SealedEnd(GoldenPackets.A, keys, streamOnly);
        await using var b = new SealedEnd(GoldenPackets.B, keys, streamOnly);

        Assert.True(a.Transport.TrySendDatagram(b.Endpoint, a.Packet()));
        var packet = streamOnly ? (await b.Sink.Frames.NextAsync()).Packet : (await b.Sink.Datagrams.NextAsync()).Packet;
        Assert.Equal(a.Packet(), packet);

        Assert.True(a.Transport.TrySendFrame(b.Endpoint, a.Packet(2000)));
        var (accepted, frame) = await b.Sink.Frames.NextAsync();
        Assert.Equal(a.Packet(2000), frame);
        await a.Transport.SendFrameAsync(b.Endpoint, a.Packet(1_000_000), Cancellation);
        Assert.Equal(a.Packet(1_000_000), (await b.Sink.Frames.NextAsync()).Packet);

        Assert.True(accepted.TrySend(b.Packet()));
        Assert.Equal(b.Packet(), (await a.Sink.Frames.NextAsync()).Packet);
        b.Transport.BindConnection(accepted, a.Endpoint);
        Assert.True(b.Transport.TrySendFrame(a.Endpoint, b.Packet(7)));
        Assert.Equal(b.Packet(7), (await a.Sink.Frames.NextAsync()).Packet);

        Assert.Equal(keyed ? 3 : 0, a.Transport.Counters.Sealed.Value);
        Assert.Equal(keyed ? 3 : 0, b.Transport.Counters.Opened.Value);
        Assert.Equal(1, b.Sockets.Counters.ConnectionsOpen);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Undeliverable_frame_is_returned_in_plaintext(bool keyed)
    {
        await using var a = new SealedEnd(GoldenPackets.A, keyed ? [SealBench.Key] : []);
        var gone = new SealedEnd(GoldenPackets.B, []);
        var endpoint = gone.Endpoint;
        await gone.DisposeAsync();

        for (var i = 0; i < 3; i++)
        {
            Assert.True(a.Transport.TrySendFrame(endpoint, a.Packet(100 + i)));
            var (to, packet, _) = await a.Sink.Undeliverable.NextAsync();
            Assert.Equal(endpoint, to);
            Assert.Equal(a.Packet(100 + i), packet);
        }
    }

    [Theory]
    [InlineData(SealBench.OtherKey, SealBench.Key, (int)DecryptResult.UnknownKey)]
    [InlineData(SealBench.OtherKey, null, (int)DecryptResult.Unsealed)]
    [InlineData(null, SealBench.Key, (int)DecryptResult.UnknownKey)]
    public async Task Sender_with_other_keys_gets_a_refusal_and_is_disconnected(string? here, string? there, int verdict)
    {
        await using var a = new SealedEnd(GoldenPackets.A, there is null ? [] : [there]);
        await using var b = new SealedEnd(GoldenPackets.B, here is null ? [] : [here]);

        Assert.True(a.Transport.TrySendFrame(b.Endpoint, a.Packet()));
        var refused = await b.Refused.NextAsync();
        Assert.Equal((DecryptResult)verdict, refused.Verdict);
        Assert.True(refused.From.IsLoopback);
        Assert.NotEqual(a.Endpoint, refused.From); // where its socket is, not where it listens
        Assert.Equal(b.Endpoint, await a.Mismatches.NextAsync());
        await Awaiting.UntilAsync(() => b.Sockets.Counters.ConnectionsOpen == 0);

        Assert.True(a.Transport.TrySendDatagram(b.Endpoint, a.Packet()));
        Assert.Equal(a.Endpoint, (await b.Refused.NextAsync()).From);

        Assert.False(b.Sink.Frames.Reader.TryRead(out _));
        Assert.False(b.Sink.Datagrams.Reader.TryRead(out _));
        Assert.False(a.Sink.Frames.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Frame_with_a_key_not_yet_added_keeps_the_connection_open()
    {
        await using var a = new SealedEnd(GoldenPackets.A, [SealBench.Key]);
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key]);
        a.Transport.TrySendFrame(b.Endpoint, a.Packet());
        await b.Sink.Frames.NextAsync();

        a.Keys.Add(SealBench.OtherKey);
        a.Keys.Use(SealBench.OtherKey);
        a.Transport.TrySendFrame(b.Endpoint, a.Packet());
        Assert.Equal(DecryptResult.UnknownKey, (await b.Refused.NextAsync()).Verdict);

        b.Keys.Add(SealBench.OtherKey);
        a.Transport.TrySendFrame(b.Endpoint, a.Packet(3));
        Assert.Equal(a.Packet(3), (await b.Sink.Frames.NextAsync()).Packet);
        Assert.Equal(1, b.Sockets.Counters.ConnectionsAccepted.Value);
    }

    [Fact]
    public async Task Replayed_frame_on_another_connection_is_dropped()
    {
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key]);
        using var bench = new SealBench(SealPath.Stream);
        var frame = Frame(bench.Seal(SealBench.Packet(GoldenPackets.A)));

        using var first = await ConnectAsync(b);
        await first.SendAsync(frame, Cancellation);
        await b.Sink.Frames.NextAsync();
        using var second = await ConnectAsync(b);
        await second.SendAsync(frame, Cancellation);
        await EndsAsync(second);
        Assert.Equal(1, b.Transport.Counters.Replayed.Value);
        Assert.False(b.Sink.Frames.Reader.TryRead(out _));
        Assert.False(b.Refused.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Plaintext_refusals_to_unknown_senders_are_rate_limited()
    {
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key], time: new StoppedClock());
        var refusals = 0;
        const int Strangers = 60;
        for (var i = 0; i < Strangers; i++)
        {
            using var stranger = await ConnectAsync(b);
            await stranger.SendAsync(Frame(SealBench.Packet(GoldenPackets.A)), Cancellation);
            var answer = new byte[100];
            var size = await stranger.ReceiveAsync(answer, Cancellation).AsTask().InTime();
            if (size > 0)
            {
                refusals++;
                Assert.Equal(FrameFormat.LengthSize + PacketHeader.Size, size);
                Assert.True(PacketHeader.TryRead(answer.AsSpan(FrameFormat.LengthSize, PacketHeader.Size), out var header));

                // The reply repeats only what the sender wrote, so it reveals nothing about the node.
                Assert.Equal(RefusalOf(GoldenPackets.A), header);
            }
        }

        Assert.InRange(refusals, 1, Strangers - 1);
        Assert.Equal(Strangers, b.Transport.Counters.Unsealed.Value);
    }

    [Fact]
    public async Task Refusal_from_an_unknown_peer_only_closes_its_connection()
    {
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key]);
        using var stranger = await ConnectAsync(b);
        var refusal = new byte[PacketHeader.Size];
        RefusalOf(GoldenPackets.A).Write(refusal);
        await stranger.SendAsync(Frame(refusal), Cancellation);

        await EndsAsync(stranger);
        Assert.False(b.Refused.Reader.TryRead(out _));
        Assert.False(b.Mismatches.Reader.TryRead(out _));
        Assert.False(b.Sink.Frames.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Connection_from_another_ip_is_not_bound_to_a_member()
    {
        // An attacker that recorded a frame of a member could replay it once, and would then get the messages for the member.
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key]);
        using var bench = new SealBench(SealPath.Stream);
        using var stranger = await ConnectAsync(b);
        await stranger.SendAsync(Frame(bench.Seal(SealBench.Packet(GoldenPackets.A))), Cancellation);
        var (accepted, _) = await b.Sink.Frames.NextAsync();

        b.Transport.BindConnection(accepted, NodeEndpoint.FromIpv4(0x0A000001, 11511));
        Assert.True(accepted.Peer.IsNone);

        var atItsAddress = accepted.RemoteEndpoint with { Port = 11511 };
        b.Transport.BindConnection(accepted, atItsAddress);
        Assert.Equal(atItsAddress, accepted.Peer);
    }

    [Fact]
    public async Task Removed_key_opens_no_further_packets()
    {
        await using var a = new SealedEnd(GoldenPackets.A, [SealBench.Key]);
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.OtherKey, SealBench.Key]);
        a.Transport.TrySendFrame(b.Endpoint, a.Packet());
        await b.Sink.Frames.NextAsync();
        a.Transport.TrySendDatagram(b.Endpoint, a.Packet());
        await b.Sink.Datagrams.NextAsync();

        Assert.True(b.Keys.Remove(SealBench.Key));
        a.Transport.TrySendFrame(b.Endpoint, a.Packet());
        Assert.Equal(DecryptResult.UnknownKey, (await b.Refused.NextAsync()).Verdict);
        a.Transport.TrySendDatagram(b.Endpoint, a.Packet());
        Assert.Equal(DecryptResult.UnknownKey, (await b.Refused.NextAsync()).Verdict);
        Assert.False(b.Sink.Frames.Reader.TryRead(out _));
        Assert.False(b.Sink.Datagrams.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Damaged_packets_throw_nothing_and_are_never_delivered()
    {
        const int Packets = 20_000;
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key]);
        using var datagrams = new SealBench(SealPath.Datagram);
        using var streams = new SealBench(SealPath.Stream);
        byte[][] originals =
        [
            datagrams.Seal(SealBench.Packet(GoldenPackets.A)),
            streams.Seal(SealBench.Packet(GoldenPackets.A)),
            SealBench.Packet(GoldenPackets.A),
        ];
        var random = new Random(7);
        using var stranger = await ConnectAsync(b);
        await stranger.SendAsync(Frame(streams.Seal(SealBench.Packet(GoldenPackets.A))), Cancellation);
        var (connection, _) = await b.Sink.Frames.NextAsync();
        var inner = ((SealedConnection)connection).Inner;
        for (var i = 0; i < Packets; i++)
        {
            var packet = Damaged(originals[i % originals.Length], random);
            b.Transport.OnDatagram(b.Endpoint, packet);
            if (PacketHeader.TryRead(packet, out _))
            {
                await b.Transport.OnFrameAsync(inner, packet, Cancellation);
            }
        }

        Assert.False(b.Sink.Datagrams.Reader.TryRead(out _));
        Assert.False(b.Sink.Frames.Reader.TryRead(out _));
    }

    /// <summary>Cut short, drawn out, or with some bits the other way round.</summary>
    private static byte[] Damaged(byte[] packet, Random random)
    {
        byte[] damaged = random.Next(3) switch
        {
            0 => packet[..random.Next(packet.Length)],
            1 => [.. packet, .. new byte[random.Next(1, 2000)]],
            _ => [.. packet],
        };
        for (var i = damaged.Length == packet.Length ? 0 : random.Next(2); i < 2 && damaged.Length > 0; i++)
        {
            var from = random.Next(2) == 0 ? Math.Min(PacketHeader.Size, damaged.Length - 1) : 0;
            damaged[random.Next(from, damaged.Length)] ^= (byte)random.Next(1, 256);
        }

        return damaged.AsSpan().SequenceEqual(packet) ? Damaged(packet, random) : damaged;
    }

    private static PacketHeader RefusalOf(NodeInstance sender) =>
        new(PacketHeader.CurrentVersion, PacketKind.Refusal, 0, GoldenPackets.Cluster, sender);

    private static async Task EndsAsync(Socket socket) =>
        Assert.Equal(0, await socket.ReceiveAsync(new byte[1], Cancellation).AsTask().InTime());

    private static byte[] Frame(byte[] packet)
    {
        var frame = new byte[FrameFormat.LengthSize + packet.Length];
        FrameFormat.Write(frame, new(packet));
        return frame;
    }

    private static async Task<Socket> ConnectAsync(SealedEnd end)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(end.Endpoint.ToIPEndPoint(), Cancellation);
        return socket;
    }

    /// <summary>On a busy machine, the strangers would be slower than the limit.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        private readonly long _timestamp = System.GetTimestamp();

        public override long GetTimestamp() => _timestamp;
    }
}
