using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// The processing loop that runs a node's membership engine. It feeds the engine packets and commands from a bounded queue. It then processes the engine's
/// output (the outbox), and sets a timer for the engine's next deadline. Users' messages bypass the queue.
/// </summary>
/// <remarks>
/// The pump has no thread of its own: queueing an item starts it, unless it is already running. Most callers leave it to the <see cref="Scheduler"/>. The
/// exceptions are the timer callback and the thread that reads datagrams, which run one batch of items inline. They do so because, in a quiet cluster, waking
/// another thread costs more than the work itself. In measurements, those wake-ups took two thirds of an idle node's processor time.
/// </remarks>
internal sealed partial class Pump : ITransportSink, IThreadPoolWorkItem, IAsyncDisposable
{
    /// <summary>
    /// The maximum number of queued packets and commands. When the queue is full, datagrams are dropped, and connections stop reading until there is room.
    /// </summary>
    private const int QueueCapacity = 8192;

    /// <summary>
    /// The maximum number of queued frames (packets that arrived on a connection). It is lower than <see cref="QueueCapacity"/>, because frames can be large.
    /// </summary>
    private const int FrameSlots = 64;

    /// <summary>The maximum number of queued frames that carry large broadcasts. Each can have up to 4 MiB.</summary>
    private const int LargeFrameSlots = 4;

    /// <summary>The size of the outbox, in bytes, at which a batch ends early so that the outbox is processed.</summary>
    private const int FlushBytes = 1024 * 1024;

    /// <summary>The maximum number of items that are handled before the outbox is processed and the timer is checked.</summary>
    private const int BatchSize = 64;

    private readonly ITransport _transport;
    private readonly IPumpOwner _owner;
    private readonly Outbox _outbox = new();
    private readonly Channel<PumpItem> _queue;
    private readonly SemaphoreSlim _frameSlots = new(FrameSlots, FrameSlots);
    private readonly SemaphoreSlim _largeFrameSlots = new(LargeFrameSlots, LargeFrameSlots);
    private readonly int _largeFrameThreshold;
    private readonly int _maxFrameSize;
    private readonly Scheduler _scheduler;
    private readonly PumpTimer _timer;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PumpCall> _calls = [];
    private GossipEngine _engine;
    private bool _started;
    private int _isRunning = 1; // 1 while a thread runs the pump, and also before the start and after the end
    private volatile bool _stopping;
    private long _datagramsDropped;

    public Pump(ITransport transport, EngineOptions engineOptions, IPumpOwner owner, TimeProvider time)
    {
        _transport = transport;
        Links = new PumpLinks(transport);
        _owner = owner;
        Clock = new PumpClock(time);
        _engine = new GossipEngine(engineOptions, _outbox);
        _largeFrameThreshold = PacketComposer.MaxFrameSize(engineOptions);
        _maxFrameSize = PacketComposer.MaxReceivedFrameSize(engineOptions);
        _queue = Channel.CreateBounded<PumpItem>(new BoundedChannelOptions(QueueCapacity) { SingleReader = true });
        _scheduler = Scheduler.For(time);
        _timer = new PumpTimer(time, Clock, OnTimer);
    }

    public long DatagramsDropped => Interlocked.Read(ref _datagramsDropped);

    /// <summary>Whether the pump is running, or is scheduled to run.</summary>
    public bool IsBusy => Volatile.Read(ref _isRunning) != 0 && !_stopping;

    /// <summary>The number of waiting packets and commands.</summary>
    public int QueueLength => _queue.Reader.Count;

    /// <summary>The local health score. It can be slightly outdated.</summary>
    public int HealthScore => Volatile.Read(ref _engine).AwarenessScore;

    /// <summary>The open connections, and the node at the other end of each.</summary>
    public PumpLinks Links { get; }

    public PumpClock Clock { get; }

    public Moment Now => Clock.Now;

    public void Start()
    {
        _started = true;
        Volatile.Write(ref _isRunning, 0);
        Wake(inline: false);
        _transport.Start(this);
    }

    /// <summary>Runs a command on the pump and returns its result.</summary>
    public async Task<T> CallAsync<T>(Func<GossipEngine, Moment, T> command, CancellationToken cancellationToken)
    {
        var call = new PumpCall<T>(command);
        try
        {
            await _queue.Writer.WriteAsync(new PumpItem(PumpItemKind.Call) { Call = call }, cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw new GossipStateException("The call", GossipNodeState.Stopped);
        }

        Wake(inline: false);
        await Strand.ResumeCall(call.Result, cancellationToken).ConfigureAwait(false);
        return await call.Result.ConfigureAwait(false);
    }

    /// <summary>Replaces the engine when the node gets a new generation. Called on the pump.</summary>
    public GossipEngine ReplaceEngine(Func<GossipEngine, Outbox, GossipEngine> createEngine) => _engine = createEngine(_engine, _outbox);

    public TimeSpan GetReceiveTimeout(TimeSpan longest) => _timer.BeginReaderWait(longest);

    public void OnReceiveTimeout()
    {
        _timer.OnReaderBusy();
        Wake(inline: true);
    }

    public void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet)
    {
        _timer.OnReaderBusy();
        if (!PacketHeader.TryRead(packet, out var header))
        {
            return;
        }

        if (header.Kind == PacketKind.Data)
        {
            _owner.OnDataPacket(header, packet, null);
        }
        else if (header.Kind is not (PacketKind.Agreement or PacketKind.Stream)) // these two kinds are sent on connections only
        {
            var item = PumpItem.FromPacket(from, 0, packet);
            if (!_queue.Writer.TryWrite(item))
            {
                item.ReturnBuffer();
                Interlocked.Increment(ref _datagramsDropped);
            }

            Wake(inline: true);
        }
    }

    public ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        if (!PacketHeader.TryRead(packet.Span, out var header))
        {
            connection.Close(new InvalidDataException("Received a frame that is not a gossip packet."));
            return ValueTask.CompletedTask;
        }

        if (connection.RemoteNode is { IsNone: false } authenticated && authenticated != header.Sender.Id)
        {
            _owner.OnImpostor(authenticated, header.Sender.Id, connection);
            connection.Close(new InvalidDataException($"Node {authenticated} sent a packet as node {header.Sender.Id}."));
            return ValueTask.CompletedTask;
        }

        Links.Add(connection, header.Sender);
        if (header.Kind == PacketKind.Data)
        {
            _owner.OnDataPacket(header, packet.Span, connection);
            return ValueTask.CompletedTask;
        }

        if (header.Kind == PacketKind.Stream)
        {
            _owner.OnStreamPacket(header, packet.Span, connection);
            return ValueTask.CompletedTask;
        }

        if (header.Kind == PacketKind.Agreement)
        {
            _owner.OnAgreementPacket(header, packet.Span, connection);
            return ValueTask.CompletedTask;
        }

        if (packet.Length > _maxFrameSize)
        {
            connection.Close(new InvalidDataException($"Received a control frame of {packet.Length} bytes. At most {_maxFrameSize} are allowed."));
            return ValueTask.CompletedTask;
        }

        return EnqueueAsync(connection, packet, cancellationToken);
    }

    public void OnDisconnected(ITransportConnection connection, Exception? error)
    {
        Links.Remove(connection);
        _owner.OnConnectionEnded(connection);
        if (!connection.Peer.IsNone)
        {
            _owner.OnPeerUnreachable(connection.Peer);

            // A close without an error is reported too, because it may be a killed process. Only the engine can distinguish a crash from a leave.
            Post(new PumpItem(error is null ? PumpItemKind.Closed : PumpItemKind.Disconnected) { Endpoint = connection.Peer });
        }
    }

    public void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error)
    {
        if (PacketHeader.TryRead(packet, out var header) && header.Kind == PacketKind.Data)
        {
            _owner.OnDataUndeliverable(to, packet);
        }
        else if (header.Kind == PacketKind.Stream)
        {
            _owner.OnStreamUndeliverable(packet);
        }
        else
        {
            if (header.Kind == PacketKind.Agreement)
            {
                _owner.OnPeerUnreachable(to);
            }

            var kind = error is SocketException { SocketErrorCode: SocketError.ConnectionRefused } ? PumpItemKind.Refused : PumpItemKind.Undeliverable;
            Post(new PumpItem(kind) { Endpoint = to, Error = error });
        }
    }

    public void OnDatagramSendFailed(in NodeEndpoint to, Exception error) => Post(new PumpItem(PumpItemKind.SendFailed) { Endpoint = to });

    public void OnSendSpaceAvailable(ITransportConnection connection) => _owner.OnRoom(connection);

    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason) => _owner.OnTlsRefused(dialled, reason);

    public void OnAcceptFailed(Exception error) => _owner.OnAcceptFailed(error);

    public async ValueTask DisposeAsync()
    {
        _stopping = true;
        Wake(inline: false);
        if (_started)
        {
            await _ended.Task.ConfigureAwait(false);
        }

        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    void IThreadPoolWorkItem.Execute() => Run();

    private async ValueTask EnqueueAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        var slots = SlotsFor(packet.Length);
        PumpItem item = default;
        var hasSlot = false;
        try
        {
            await Strand.EnterAsync(slots, Strand.Current(_scheduler), cancellationToken).ConfigureAwait(false);
            hasSlot = true;
            item = PumpItem.FromPacket(connection.Peer, connection.Id, packet.Span); // copied only once the frame has a slot, to bound memory
            await _queue.Writer.WriteAsync(item, cancellationToken).ConfigureAwait(false);
            Wake(inline: false);
        }
        catch (Exception e) when (e is ChannelClosedException or OperationCanceledException)
        {
            item.ReturnBuffer(); // the connection or the node has ended
            if (hasSlot)
            {
                slots.Release();
            }
        }
    }

    private SemaphoreSlim SlotsFor(int frameLength) => frameLength > _largeFrameThreshold ? _largeFrameSlots : _frameSlots;

    private void Post(in PumpItem item)
    {
        _queue.Writer.TryWrite(item);
        Wake(inline: false);
    }

    /// <summary>
    /// Starts the pump unless it is already running. No item is missed, because a running pump checks the queue once more before it goes idle.
    /// </summary>
    /// <param name="inline">Whether a batch may run inline on the calling thread. If so, the caller must not hold a lock.</param>
    private void Wake(bool inline)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) != 0)
        {
            return;
        }

        if (inline)
        {
            Run();
        }
        else
        {
            _scheduler.Queue(this);
        }
    }
}
