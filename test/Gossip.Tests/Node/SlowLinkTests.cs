using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Transport;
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
        await link.Held.Task.InTime();

        // A member is probed again only when its previous probe has ended.
        var before = cluster.Nodes.Max(static node => node.Runtime.Probes.Sent);
        await cluster.UntilAllAsync(node => node.Runtime.Probes.Sent >= before + 4);
        Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Runtime.Probes.Failed));

        link.Released.SetResult();
        Assert.True((await sending.InTime()).Succeeded);
    }

    [Fact]
    public async Task Bypass_needs_a_load_and_ends_as_redundant()
    {
        await using var one = LoopbackNode.Start();
        await using var other = LoopbackNode.Start();
        await SendAsync(one, other, 100);
        Assert.Null(one.Transport.GetBypass(other.Endpoint));

        await SendAsync(one, other, Large);
        var bypass = one.Transport.GetBypass(other.Endpoint);
        Assert.NotNull(bypass);
        bypass.Close(null);
        Assert.True(bypass.WasRedundant);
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
        public TaskCompletionSource Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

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
                link.Held.TrySetResult();
                await link.Released.Task.WaitAsync(cancellationToken);
            }

            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
