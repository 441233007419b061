using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A transport with UDP and TCP on one port.</summary>
internal sealed class SocketTransport : ITransport
{
    /// <summary>The pause after a failed accept, for example when the process has no free file descriptors.</summary>
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The minimum interval between reports of failed accepts. Without it, there could be ten reports a second.</summary>
    private static readonly TimeSpan AcceptReportPeriod = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly TransportOptions _options;
    private readonly Socket? _listener;
    private readonly Socket? _udpSocket;
    private readonly DatagramLink? _datagramLink;
    private readonly CancellationTokenSource _stop = new();
    private ITransportSink? _sink;
    private ConnectionTable? _table;
    private Task _loops = Task.CompletedTask;
    private Task? _disposal;

    private SocketTransport(TransportOptions options, BoundPort bound)
    {
        _options = options;
        _listener = bound.Listener;
        _udpSocket = bound.Datagrams;
        _datagramLink = _udpSocket is null ? null : new DatagramLink(_udpSocket, Counters, AdmitsDatagram);
        LocalEndpoint = _listener is null ? NodeEndpoint.NotListening : NodeEndpoint.From((IPEndPoint)_listener.LocalEndPoint!);
    }

    public NodeEndpoint LocalEndpoint { get; }

    public bool StreamOnly => _datagramLink is null;

    public TransportCounters Counters { get; } = new();

    private ConnectionTable Table => _table ?? throw new InvalidOperationException("Call Start first.");

    /// <summary>Binds the port. Packets that arrive before <see cref="Start"/> wait in the operating system's buffers.</summary>
    /// <exception cref="GossipBindException">The endpoint cannot be bound.</exception>
    public static SocketTransport Bind(TransportOptions options) => new(options, PortBinder.Bind(options));

    public void Start(ITransportSink sink)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, this);
            if (_table is not null)
            {
                throw new InvalidOperationException("Start can be called only once.");
            }

            _sink = sink;
            _table = new ConnectionTable(sink, _options, Counters);
            var receiving = _datagramLink is null ? Task.CompletedTask : _datagramLink.RunReceiveLoopAsync(sink, _stop.Token);
            _loops = _listener is null ? receiving : Task.WhenAll(receiving, new Strand(_options.Scheduler).Start(() => AcceptAsync(_listener)));
        }
    }

    /// <summary>Whether <see cref="Accept"/> has room for another link.</summary>
    public bool HasRoom => _table?.HasRoom == true;

    /// <summary>Adds a link that was accepted elsewhere, for example by a web server.</summary>
    /// <param name="link">The link.</param>
    /// <param name="reason">The error to close the connection with when <paramref name="closeToken"/> fires, or null for a graceful close.</param>
    /// <param name="closeToken">
    /// Closes the connection: immediately if <paramref name="reason"/> is set, and otherwise after the queued frames are written.
    /// </param>
    /// <returns>
    /// A task that completes when the connection has ended. Its result is false if the link was refused, because the transport is full or not running.
    /// </returns>
    public Task<bool> Accept(IByteLink link, Exception? reason = null, CancellationToken closeToken = default)
    {
        var opening = new EstablishedLink(link);
        if (_table is { } table)
        {
            return table.Accept(opening, reason, closeToken);
        }

        opening.Dispose();
        return Task.FromResult(false);
    }

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        if (packet.Length > (StreamOnly || !to.HasSocket ? _options.MaxFrameSize : _options.MaxDatagramSize))
        {
            Counters.Oversize.Add();
            Counters.DatagramsDropped.Add();
            return false;
        }

        if (_datagramLink is not null && to.HasSocket)
        {
            return _datagramLink.TrySend(to, packet, _sink ?? throw new InvalidOperationException("Call Start first."));
        }

        if (TrySendFrame(to, packet))
        {
            return true;
        }

        Counters.DatagramsDropped.Add();
        return false;
    }

    /// <remarks>
    /// The operating system may refuse a batch, for example because the network card cannot segment it. The datagrams are then sent one by one.
    /// </remarks>
    public bool TrySendDatagrams(in NodeEndpoint to, ReadOnlySpan<byte> packets, int size)
    {
        var isBatch = size < packets.Length && size <= _options.MaxDatagramSize && to.HasSocket;
        if (isBatch && _datagramLink?.TrySendBatch(to, packets, size) == true)
        {
            return true;
        }

        return ITransport.TrySendEach(this, to, packets, size);
    }

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet) => TryQueueFrame(to, new(packet));

    public bool TryQueueFrame(in NodeEndpoint to, in OutgoingFrame frame)
    {
        CheckFrameSize(frame.Size, _options);
        EnqueueResult result;
        do
        {
            // The connection table never returns a closed connection again, so the next iteration finds or dials another one.
            result = Table.GetOrDial(to)?.TryEnqueue(frame) ?? EnqueueResult.Full;
        }
        while (result == EnqueueResult.Closed);
        return result == EnqueueResult.Queued;
    }

    public void Flush(in NodeEndpoint to) => Table.Find(to)?.Flush();

    public async ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        CheckFrameSize(packet.Length, _options);
        EnqueueResult result;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            var connection = Table.GetOrDial(to) ?? throw new ObjectDisposedException(nameof(SocketTransport));
            result = await connection.EnqueueAsync(packet, cancellationToken).ConfigureAwait(false);
        }
        while (result == EnqueueResult.Closed);
    }

    public Task CheckConnectionAsync(in NodeEndpoint peer) => Table.Find(peer)?.Watch.CheckAsync() ?? Task.CompletedTask;

    public bool IsReceivingFrom(in NodeEndpoint peer) => Table.IsReceivingFrom(peer);

    public ITransportConnection? GetBypass(in NodeEndpoint peer, bool isStalled = false) => Table.GetBypass(peer, isStalled);

    public ITransportConnection? DialPrivate(in NodeEndpoint peer) => Table.DialPrivate(peer);

    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer) => Table.Bind((StreamConnection)connection, peer);

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason) => Table.Disconnect(peer, keep, reason);

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            return new ValueTask(_disposal ??= CloseAsync());
        }
    }

    /// <summary>
    /// Rejects empty and oversized frames before they are sent. The peer would close the connection on receiving one, and all other queued frames would be
    /// lost.
    /// </summary>
    internal static void CheckFrameSize(int size, TransportOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfZero(size);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, options.MaxFrameSize);
    }

    private async Task CloseAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        if (_listener is not null)
        {
            EventLoop.Close(_listener);
        }

        await _loops.ConfigureAwait(false);
        if (_table is not null)
        {
            await _table.CloseAsync().ConfigureAwait(false);
        }

        _udpSocket?.Dispose();
        _stop.Dispose();
    }

    private bool AdmitsDatagram(NodeEndpoint sender) => _options.Admits?.Invoke(sender) != false && _options.Users?.AdmitsDatagram(sender) != false;

    private bool IsAdmitted(Socket socket) => socket.RemoteEndPoint is IPEndPoint from && _options.Admits?.Invoke(NodeEndpoint.From(from)) != false;

    private ILinkOpening OpeningOf(Socket socket)
    {
        var opening = _options.AcceptedLinkFactory(socket);
        return _options.Users is { } users ? new PeerUserVerifier(socket, opening, users, _options.Scheduler) : opening;
    }

    private async Task AcceptAsync(Socket listener)
    {
        var reports = new Throttle(_options.TimeProvider, AcceptReportPeriod);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await EventLoopSocket.AcceptAsync(listener, _stop.Token).ConfigureAwait(false);
                if (IsAdmitted(socket))
                {
                    _ = Table.Accept(OpeningOf(socket));
                }
                else
                {
                    socket.Dispose();
                }
            }
            catch (Exception) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.WouldBlock)
            {
                Counters.AcceptErrors.Add(); // the peer disconnected before it was accepted
            }
            catch (Exception error)
            {
                Counters.AcceptErrors.Add();
                if (reports.TryAcquire())
                {
                    _sink!.OnAcceptFailed(error);
                }

                await Strand.Current(_options.Scheduler).Resume(Task.Delay(AcceptRetryDelay, _options.Scheduler.Time), _stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
