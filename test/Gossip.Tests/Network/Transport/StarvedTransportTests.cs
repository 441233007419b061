using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>The timeouts and the rare paths of a transport, in a process whose thread pool runs nothing at all.</summary>
[Real]
public sealed class StarvedTransportTests
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(400);
    private static readonly byte[] Packet = [1, 2, 3];

    [Theory]
    [InlineData(nameof(Connection_without_a_frame_is_closed_and_reported))]
    [InlineData(nameof(Accepting_begins_and_goes_on_after_an_error))]
    [InlineData(nameof(Silent_port_leaves_time_for_the_url))]
    [InlineData(nameof(Silent_connection_is_noticed))]
    [InlineData(nameof(Handshake_that_waits_for_its_turn_succeeds))]
    public Task Transport_needs_no_thread_pool(string scenario) => StarvedPool.InOwnProcessAsync(typeof(StarvedTransportTests), scenario);

    [Fact]
    public Task Unanswered_dial_times_out_without_the_thread_pool()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Other systems may refuse a dial to a listener whose queue is full.");
        return StarvedPool.InOwnProcessAsync(typeof(StarvedTransportTests), nameof(Unanswered_dial_times_out));
    }

    internal static async Task Connection_without_a_frame_is_closed_and_reported()
    {
        await using var node = LoopbackNode.Start(static options => options with { FirstFrameTimeout = ShortTimeout });
        await StarvedPool.DuringAsync(() =>
        {
            using var stranger = Connect(node.Endpoint);
            StarvedPool.WaitUntil(() => node.Sink.Disconnects.Reader.TryPeek(out _));
        });

        Assert.IsType<TimeoutException>((await node.Sink.Disconnects.NextAsync()).Error);
    }

    internal static async Task Accepting_begins_and_goes_on_after_an_error()
    {
        var accepts = 0;
        var options = new TransportOptions
        {
            BindEndpoint = LoopbackNode.AnyPort,
            Admits = _ => ++accepts > 1 ? true : throw new SocketException((int)SocketError.TooManyOpenSockets),
        };
        await using var transport = SocketTransport.Bind(options);
        await StarvedPool.DuringAsync(() =>
        {
            transport.Start(new RecordingSink());
            using var failing = Connect(transport.LocalEndpoint);
            using var next = Connect(transport.LocalEndpoint);
            StarvedPool.WaitUntil(() => transport.Counters.ConnectionsAccepted.Value == 1);
        });

        Assert.Equal(1, transport.Counters.AcceptErrors.Value);
    }

    internal static async Task Unanswered_dial_times_out()
    {
        // Linux queues one connection more than the backlog, and ignores further dials.
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start(backlog: 0);
        var target = NodeEndpoint.From((IPEndPoint)listener.LocalEndpoint);
        using var queued = Connect(target);
        await Awaiting.UntilAsync(listener.Pending);
        await using var node = LoopbackNode.Start(static options => options with { DialTimeout = ShortTimeout });

        await StarvedPool.DuringAsync(() =>
        {
            Assert.True(node.Transport.TrySendFrame(target, Packet));
            StarvedPool.WaitUntil(() => node.Sink.Undeliverable.Reader.TryPeek(out _));
        });

        var error = Assert.IsType<SocketException>((await node.Sink.Undeliverable.NextAsync()).Error);
        Assert.Equal(SocketError.TimedOut, error.SocketErrorCode);
    }

    internal static Task Silent_port_leaves_time_for_the_url()
    {
        Assert.True(WebAddress.TryParse("ws://127.0.0.1/gossip", out var url, out _));
        var peer = NodeEndpoint.From(IPAddress.Loopback, 1) with { Web = url };
        var options = new TransportOptions { BindEndpoint = LoopbackNode.AnyPort, DialTimeout = ShortTimeout };
        var router = new LinkRouter(static to => new LazyLink(to, NeverOpenAsync), static _ => throw new WebException("The URL was dialled."), options);

        return StarvedPool.DuringAsync(() =>
        {
            using var dial = router.Dial(peer);
            var opening = new Strand(options.Scheduler).Start(() => dial.OpenAsync(CancellationToken.None).AsTask());
            StarvedPool.WaitUntil(() => opening.IsCompleted);
            Assert.IsType<WebException>(opening.Exception?.InnerException);
        });

        static async ValueTask<IByteLink> NeverOpenAsync(NodeEndpoint to, CancellationToken cancellationToken)
        {
            await Strand.Current(Scheduler.OwnThreads).Resume(new TaskCompletionSource().Task, cancellationToken).ConfigureAwait(false);
            throw new InvalidOperationException("Only the token ends the wait.");
        }
    }

    internal static async Task Silent_connection_is_noticed()
    {
        await using var silent = LoopbackNode.Start();
        await using var transport = SocketTransport.Bind(new TransportOptions { BindEndpoint = LoopbackNode.AnyPort });
        var sink = new SilenceSink();
        transport.Start(sink);

        await StarvedPool.DuringAsync(() => StarvedPool.WaitUntil(() => transport.TrySendFrame(silent.Endpoint, Packet) && sink.HasNoticedSilence));
    }

    internal static async Task Handshake_that_waits_for_its_turn_succeeds()
    {
        using var mayBegin = new ManualResetEventSlim(initialState: true);
        var certificate = TestAuthority.Common.Issue();
        var tls = TestAuthority.Common.Options(certificate);
        tls.CertificateSelector = () =>
        {
            mayBegin.Wait();
            return certificate;
        };
        var accepting = new TlsLinks(tls, NullLogger.Instance) { Self = NodeId.Parse("000102030405060708090a0b0c0d0e0f") };
        var dialling = new TlsLinks(TestAuthority.Common.Options(), NullLogger.Instance) { Self = NodeId.Parse("100102030405060708090a0b0c0d0e0f") };
        var begun = 0;
        await using var server = LoopbackNode.Start(options => options with
        {
            AcceptedLinkFactory = socket => new CountedOpening(accepting.Accept(socket), () => Interlocked.Increment(ref begun)),
            FirstFrameTimeout = TimeSpan.FromMinutes(5),
        });
        await using var client = LoopbackNode.Start(options => options with { Dialer = dialling.Dial, DialTimeout = TimeSpan.FromMinutes(5) });

        await StarvedPool.DuringAsync(() =>
        {
            // One handshake for each processor may begin. These block in the selector, so only the one that waits for its turn returns.
            var handshakes = Environment.ProcessorCount + 1;
            mayBegin.Reset();
            try
            {
                for (var i = 0; i < handshakes; i++)
                {
                    Assert.NotNull(client.Transport.DialPrivate(server.Endpoint));
                }

                StarvedPool.WaitUntil(() => Volatile.Read(ref begun) > 0);
            }
            finally
            {
                mayBegin.Set();
            }

            StarvedPool.WaitUntil(() => server.Counters.ConnectionsAccepted.Value == handshakes);
        });
    }

    private static Socket Connect(NodeEndpoint target)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(target.ToIPEndPoint());
        return socket;
    }

    /// <summary>Reports when an opening has run up to its first wait.</summary>
    private sealed class CountedOpening(ILinkOpening inner, Action onWaiting) : ILinkOpening
    {
        public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken)
        {
            var opening = inner.OpenAsync(cancellationToken);
            onWaiting();
            return opening;
        }

        public void Dispose() => inner.Dispose();
    }

    private sealed class SilenceSink : ITransportSink
    {
        private volatile bool _hasNoticedSilence;

        public bool HasNoticedSilence => _hasNoticedSilence;

        public SilentPeer? FindSilentPeer(ITransportConnection connection)
        {
            _hasNoticedSilence = true;
            return null;
        }

        public ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken) => default;

        public void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet)
        {
        }

        public void OnDisconnected(ITransportConnection connection, Exception? error)
        {
        }

        public void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error)
        {
        }

        public void OnDatagramSendFailed(in NodeEndpoint to, Exception error)
        {
        }
    }
}
