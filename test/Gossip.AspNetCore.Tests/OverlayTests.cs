using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests nodes with a custom dialer, which connects them in memory by name.</summary>
[Real]
public sealed class OverlayTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_form_a_cluster_over_custom_streams()
    {
        var overlay = new Overlay();
        var cluster = LocalCluster.NewName();
        await using var ana = await overlay.StartAsync(cluster, "ana", null);
        await using var ben = await overlay.StartAsync(cluster, "ben", "ana");
        await using var cleo = await overlay.StartAsync(cluster, "cleo", "ben");
        await LocalCluster.FormedAsync(ana, ben, cleo);
        var reply = await cleo.Messages.RequestAsync(ana.Id, WebNode.Question, MessagePayload.FromText("there?"), cancellationToken: Cancel);
        Assert.Equal("re: there?", reply.ReadText());
    }

    /// <summary>The overlay of docs/internals/wire.md: each node has a name, and listens on a Unix socket of that name.</summary>
    [Fact]
    public async Task Nodes_form_a_cluster_over_Unix_sockets()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-");
        try
        {
            var (dialer, cluster, key) = (new UnixDialer(folder.FullName), LocalCluster.NewName(), GossipKeys.Generate());
            using var anaListener = dialer.Listen("ana");
            await using var ana = await StartAsync("ana", anaListener);
            using var benListener = dialer.Listen("ben");
            await using var ben = await StartAsync("ben", benListener, "ws://ana/");
            await LocalCluster.FormedAsync(ana, ben);
            await WebNode.TalkAsync(ana, ben);
            await WebNode.TalkAsync(ben, ana);

            async Task<GossipNode> StartAsync(string name, Socket listener, params string[] seeds)
            {
                var options = new GossipOptions
                {
                    ClusterName = cluster,
                    Profile = GossipProfile.Local,
                    SilenceTimeout = Awaiting.Silence,
                    WebOnly = true,
                    Dialer = dialer,
                    EncryptionKeys = { key },
                };
                options.Web.Address = $"ws://{name}/";
                Array.ForEach(seeds, options.Seeds.Add);
                var node = GossipNode.Create(options);
                WebNode.Answer(node);
                await node.StartAsync(Cancel);
                _ = AcceptAsync(node, listener); // ends when the listener is disposed
                return node;
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        static async Task AcceptAsync(GossipNode node, Socket listener)
        {
            while (true)
            {
                _ = node.AcceptAsync(new NetworkStream(await listener.AcceptAsync(), ownsSocket: true));
            }
        }
    }

    [Fact]
    public async Task Cancelled_accept_closes_the_stream()
    {
        var overlay = new Overlay();
        await using var node = await overlay.StartAsync(LocalCluster.NewName(), "ana", null, new NoTimeouts()); // a silent connection would time out
        var (near, far) = Overlay.Pair();
        using var giveUp = new CancellationTokenSource();
        var accepted = node.AcceptAsync(far, null, giveUp.Token);
        await Awaiting.UntilAsync(() => node.Runtime.Sockets.Counters.ConnectionsAccepted.Value == 1);
        await giveUp.CancelAsync();
        Assert.True(await accepted.InTime());
        Assert.Equal(0, await near.ReadAsync(new byte[1], Cancel).AsTask().InTime());
    }

    [Fact]
    public async Task Hung_dialer_delays_neither_start_nor_stop()
    {
        var dialer = new Deaf();
        var options =
            new GossipOptions { ClusterName = LocalCluster.NewName(), Profile = GossipProfile.Local, WebOnly = true, AllowPlaintext = true, Dialer = dialer };
        options.Web.Address = "ws://ana/";
        options.Seeds.Add("ws://ben/");
        var clock = new TestClock();
        var node = GossipNode.Create(options, timeProvider: clock);
        var starting = node.StartAsync(Cancel);
        await dialer.Dials.NextAsync();

        clock.Advance(TimeSpan.FromSeconds(2)); // the timeout of a dial
        await starting.InTime();

        _ = node.JoinAsync(["ws://cleo/"], Cancel);
        await dialer.Dials.NextAsync();
        await StopAsync(node, clock);
    }

    [Fact]
    public async Task Stream_that_ignores_cancellation_does_not_delay_a_stop()
    {
        var clock = new TestClock();
        var node = await new Overlay().StartAsync(LocalCluster.NewName(), "ana", null, clock);
        var accepted = node.AcceptAsync(new Stubborn(), null, CancellationToken.None);
        await Awaiting.UntilAsync(() => node.Runtime.Sockets.Counters.ConnectionsAccepted.Value == 1);
        await StopAsync(node, clock);
        Assert.True(await accepted.InTime());
    }

    /// <summary>Stops a node, and lets its clock pass only the 250 ms in which queued frames may be written.</summary>
    private static async Task StopAsync(GossipNode node, TestClock clock)
    {
        var (stopping, flush) = (node.StopAsync(Cancel), TimeSpan.FromMilliseconds(250));
        await Awaiting.UntilAsync(() => stopping.IsCompleted || clock.HasTimerIn(flush));
        clock.Advance(flush);
        await stopping.InTime();
    }

    private sealed class UnixDialer(string folder) : IGossipDialer
    {
        public Socket Listen(string name)
        {
            var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(folder, name)));
            listener.Listen();
            return listener;
        }

        public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(folder, webAddress!.Host)), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }

    private sealed class Deaf : IGossipDialer
    {
        public Channel<Uri?> Dials { get; } = Channel.CreateUnbounded<Uri?>();

        public ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
        {
            Dials.Writer.TryWrite(webAddress);
            return new(new TaskCompletionSource<Stream?>().Task);
        }
    }

    private sealed class Overlay : IGossipDialer
    {
        private readonly ConcurrentDictionary<string, GossipNode> _nodes = new(StringComparer.Ordinal);

        public static (Stream Near, Stream Far) Pair()
        {
            var (there, back) = (new Pipe(), new Pipe());
            return (new Duplex(back.Reader.AsStream(), there.Writer.AsStream()), new Duplex(there.Reader.AsStream(), back.Writer.AsStream()));
        }

        public async Task<GossipNode> StartAsync(string cluster, string name, string? seed, TimeProvider? time = null)
        {
            var options = new GossipOptions
            {
                ClusterName = cluster,
                Profile = GossipProfile.Local,
                SilenceTimeout = Awaiting.Silence,
                WebOnly = true,
                AllowPlaintext = true,
                Dialer = this,
            };
            options.Web.Address = $"ws://{name}/";
            if (seed is not null)
            {
                options.Seeds.Add($"ws://{seed}/");
            }

            var node = GossipNode.Create(options, timeProvider: time);
            WebNode.Answer(node);
            _nodes[name] = node;
            await node.StartAsync(Cancel);
            return node;
        }

        public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
        {
            // A node that is about to start is dialled before it runs: as in any network, later again.
            var node = _nodes[webAddress!.Host];
            if (node.State != GossipNodeState.Running)
            {
                throw new IOException("No node is listening yet.");
            }

            var (near, far) = Pair();
            _ = node.AcceptAsync(far, null, CancellationToken.None);
            await Task.Yield();
            return near;
        }
    }

    /// <summary>Nothing comes, and only disposing of it ends a read.</summary>
    private sealed class Stubborn() : Duplex(Null, Null)
    {
        private readonly TaskCompletionSource<int> _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(_reading.Task);

        protected override void Dispose(bool disposing)
        {
            _reading.TrySetException(new ObjectDisposedException(nameof(Stubborn)));
            base.Dispose(disposing);
        }
    }

    private class Duplex(Stream input, Stream output) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.WriteAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

        public override void Flush() => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                input.Dispose();
                output.Dispose();
            }

            base.Dispose(disposing);
        }
    }

    /// <summary>A clock by which no time passes.</summary>
    private sealed class NoTimeouts : TimeProvider
    {
        public override long GetTimestamp() => 1;
    }
}
