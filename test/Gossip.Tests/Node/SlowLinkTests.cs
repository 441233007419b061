using System.Net;
using System.Net.Sockets;
using Gossip.Runtime;
using Gossip.Security;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Probes on connections that carry large messages.</summary>
[Real]
public sealed class SlowLinkTests
{
    private const int Type = MessageTypeNumber.FirstUser;
    private const int Large = 1 << 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Probes_of_both_nodes_pass_a_large_message()
    {
        var (link, key) = (new SlowLink(), GossipKeys.Generate());
        await using var cluster = new LocalCluster(options =>
        {
            (options.TcpOnly, options.Dialer) = (true, link);
            options.EncryptionKeys.Add(key);
        });
        await cluster.FormAsync(2);
        using var handler = cluster[0].Messages.Handle(Type, static (_, _) => ValueTask.CompletedTask);
        var patient = new SendOptions { MayCompress = false, Timeout = TimeSpan.FromMinutes(1) };
        var sending = cluster[1].Messages.SendAsync(Target.Node(cluster[0].Id), Type, MessagePayload.FromBytes(new byte[Large]), patient, Token).AsTask();
        var heldWrite = await link.Held.Task.InTime();

        // A member is probed again only when its previous probe has ended, so all but one of these probes were answered.
        static long Unfailed(GossipNode node) => node.Runtime.Probes.Sent - node.Runtime.Probes.Failed;
        var before = cluster.Nodes.Max(Unfailed);
        await cluster.UntilAllAsync(node => Unfailed(node) >= before + 4);
        Assert.False(heldWrite.IsCancellationRequested); // a node closes its connections to a dead member

        link.Released.SetResult();
        Assert.True((await sending.InTime()).Succeeded);
    }

    [Fact]
    public async Task Overtaken_frame_stays_within_the_replay_window()
    {
        await using var a = new SealedEnd(GoldenPackets.A, [SealBench.Key], streamOnly: true);
        await using var b = new SealedEnd(GoldenPackets.B, [SealBench.Key], streamOnly: true);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.Sink.Handler = (_, token) => new ValueTask(released.Task.WaitAsync(token));
        Assert.True(a.Transport.TrySendFrame(b.Endpoint, a.Packet(Large)));
        await b.Sink.Frames.NextAsync();
        Assert.True(a.Transport.TrySendFrame(b.Endpoint, a.Packet(7)));

        // Frames to other nodes raise the same counter.
        var (elsewhere, packet) = (new SealedConnection(a.Transport, new KeptConnection(0)), a.Packet(1));
        for (var i = 0; i < 70_000; i++)
        {
            Assert.True(elsewhere.TrySend(packet));
        }

        await Awaiting.UntilAsync(() => a.Sockets.Counters.FramesOut.Value > 0);
        ProbeBypasses.Send(a.Transport.GetBypass(b.Endpoint), packet);
        var (_, probe) = await b.Sink.Frames.NextAsync();
        Assert.True(PacketHeader.HasKind(probe, PacketKind.Bypass));

        released.SetResult();
        Assert.Equal(a.Packet(7), (await b.Sink.Frames.NextAsync()).Packet);
    }

    [Fact]
    public async Task Bypass_needs_a_load_and_never_replaces_the_connection()
    {
        await using var one = LoopbackNode.Start();
        await using var other = LoopbackNode.Start();
        await SendAsync(one, other, 100);
        var (first, _) = await other.Sink.Frames.NextAsync();
        other.Transport.BindConnection(first, one.Endpoint);
        Assert.Null(other.Transport.GetBypass(one.Endpoint));

        await SendAsync(one, other, Large);
        var bypass = one.Transport.GetBypass(other.Endpoint);
        Assert.NotNull(bypass);
        Assert.True(bypass.Peer.IsNone);
        Assert.Same(bypass, one.Transport.GetBypass(other.Endpoint));

        one.Transport.Disconnect(other.Endpoint, connection => connection.Id == bypass.Id, new IOException("Cut."));
        await SendAsync(one, other, 100);
        await Awaiting.UntilAsync(() => one.Counters.ConnectionsDialled.Value == 3);
    }

    [Fact]
    public async Task Refused_bypass_is_no_evidence_against_the_peer()
    {
        using ClosedPort closed = new();
        var (refusing, dials) = (Gossip.Primitives.NodeEndpoint.From(closed.Endpoint), 0);
        await using var other = LoopbackNode.Start();
        await using var one = LoopbackNode.Start(options => options with { Dialer = peer => options.Dialer(dials++ == 0 ? peer : refusing) });
        await SendAsync(one, other, Large);
        await Awaiting.UntilAsync(() => one.Transport.GetBypass(other.Endpoint)!.TrySend([1]));
        await one.DisposeAsync(); // waits until all connections have ended
        Assert.Equal(0, one.Counters.FramesUndeliverable.Value);
    }

    private static async Task SendAsync(LoopbackNode sender, LoopbackNode receiver, int bytes)
    {
        var sent = sender.Counters.FramesOut.Value;
        Assert.True(sender.Transport.TrySendFrame(receiver.Endpoint, new byte[bytes]));
        await Awaiting.UntilAsync(() => sender.Counters.FramesOut.Value > sent);
    }

    /// <summary>Dials connections that stop in the middle of a large write, until they are released.</summary>
    private sealed class SlowLink : IGossipDialer
    {
        public TaskCompletionSource<CancellationToken> Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(address!, cancellationToken);
                return new SlowStream(socket, this);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }

    private sealed class SlowStream(Socket socket, SlowLink link) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.Length >= Large)
            {
                await base.WriteAsync(buffer[..(Large / 2)], cancellationToken);
                buffer = buffer[(Large / 2)..];
                link.Held.TrySetResult(cancellationToken);
                await link.Released.Task.WaitAsync(cancellationToken);
            }

            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
