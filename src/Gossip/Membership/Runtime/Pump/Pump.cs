using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// Runs a node's membership engine. It feeds the engine packets and commands from a bounded queue. It then processes the engine's
/// output (the outbox), and sets a timer for the engine's next deadline. Other packets bypass it; see <see cref="PacketDispatcher"/>.
/// </summary>
/// <remarks>
/// The timer callback and the thread that reads datagrams run one batch of items inline. They do so because, in a quiet cluster, waking
/// another thread costs more than the work itself. In measurements, those wake-ups took two thirds of an idle node's processor time.
/// </remarks>
internal sealed class Pump : WorkLoop, ITransportSink, IAsyncDisposable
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

    private readonly Outbox _outbox = new();
    private readonly Channel<PumpItem> _queue;
    private readonly SemaphoreSlim _frameSlots = new(FrameSlots, FrameSlots);
    private readonly SemaphoreSlim _largeFrameSlots = new(LargeFrameSlots, LargeFrameSlots);
    private readonly int _largeFrameThreshold;
    private readonly int _maxFrameSize;
    private readonly PumpTimer _timer;
    private readonly List<PumpCall> _calls = [];
    private GossipEngine _engine;
    private long _datagramsDropped;
    private Exception? _lastDataRefusal;

    public Pump(ITransport transport, EngineOptions engineOptions, TimeProvider time)
        : base(Scheduler.For(time))
    {
        Links = new PumpLinks(transport);
        Clock = new PumpClock(time);
        _engine = new GossipEngine(engineOptions, _outbox);
        _largeFrameThreshold = PacketComposer.MaxFrameSize(engineOptions);
        _maxFrameSize = PacketComposer.MaxReceivedFrameSize(engineOptions);
        _queue = Channel.CreateBounded<PumpItem>(new BoundedChannelOptions(QueueCapacity) { SingleReader = true });
        _timer = new PumpTimer(time, Clock, OnTimer);
    }

    /// <summary>Called when the engine's member table has changed in a way that affects the view. All callbacks run on the pump.</summary>
    public Action<GossipEngine>? ViewChanged { get; init; }

    public Action<EngineEvent>? EventRaised { get; init; }

    /// <summary>Called with the reason why a frame could not be sent, just before the engine fails the pending joins through that peer.</summary>
    public Action<NodeEndpoint, Exception?>? Undeliverable { get; init; }

    public long DatagramsDropped => Interlocked.Read(ref _datagramsDropped);

    /// <summary>The number of waiting packets and commands.</summary>
    public int QueueLength => _queue.Reader.Count;

    /// <summary>The local health score. It can be slightly outdated.</summary>
    public int HealthScore => Volatile.Read(ref _engine).AwarenessScore;

    /// <summary>The open connections, and the node at the other end of each.</summary>
    public PumpLinks Links { get; }

    public PumpClock Clock { get; }

    public Moment Now => Clock.Now;

    protected override bool HasWork => _queue.Reader.TryPeek(out _);

    /// <summary>Runs a command on the pump.</summary>
    public Task CallAsync(Action<GossipEngine, Moment> command, CancellationToken cancellationToken) => CallAsync(
        (engine, now) =>
        {
            command(engine, now);
            return true;
        },
        cancellationToken);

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

    /// <summary>Queues a command without waiting for it. It is dropped if the queue is full, or the pump has ended.</summary>
    public void Tell(Action<GossipEngine, Moment> command) => Post(new PumpItem(PumpItemKind.Call) { Call = new UnawaitedPumpCall(command) });

    /// <summary>Replaces the engine when the node gets a new generation. Called on the pump.</summary>
    public GossipEngine ReplaceEngine(Func<GossipEngine, Outbox, GossipEngine> createEngine) => _engine = createEngine(_engine, _outbox);

    public TimeSpan GetReceiveTimeout(TimeSpan longest) => _timer.BeginReaderWait(longest);

    public void OnReceiveTimeout()
    {
        _timer.OnReaderTimeout();
        OnTimer();
    }

    public void OnReaderBusy() => _timer.OnReaderBusy();

    public void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet)
    {
        var item = PumpItem.FromPacket(from, 0, packet);
        if (!_queue.Writer.TryWrite(item))
        {
            item.ReturnBuffer();
            Interlocked.Increment(ref _datagramsDropped);
        }

        Wake(inline: true);
    }

    public ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        if (packet.Length > _maxFrameSize)
        {
            connection.Close(new InvalidDataException($"Received a control frame of {packet.Length} bytes. At most {_maxFrameSize} are allowed."));
            return ValueTask.CompletedTask;
        }

        if (PacketHeader.TryRead(packet.Span, out var header))
        {
            if (header.Kind == PacketKind.Bypass)
            {
                Links.Bypasses.Add(connection);
            }
            else
            {
                Links.Add(connection, header.Sender);
            }
        }

        return EnqueueAsync(connection, packet, cancellationToken);
    }

    public void OnDisconnected(ITransportConnection connection, Exception? error)
    {
        if (!connection.Peer.IsNone)
        {
            // A close without an error is reported too, because it may be a killed process. Only the engine can distinguish a crash from a leave.
            Post(new PumpItem(error is null ? PumpItemKind.Closed : PumpItemKind.Disconnected) { Endpoint = connection.Peer, Error = error });
        }
    }

    public void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error)
    {
        var kind = error is SocketException { SocketErrorCode: SocketError.ConnectionRefused } ? PumpItemKind.Refused : PumpItemKind.Undeliverable;
        Post(new PumpItem(kind) { Endpoint = to, Error = error });
    }

    /// <summary>
    /// Undeliverable data starts no probe, but a refusal is evidence for the verdict. A killed container refuses only until its address is removed, which
    /// is sooner than a probe dials. All frames of one dial have the same error.
    /// </summary>
    public void OnDataUndeliverable(in NodeEndpoint to, Exception error)
    {
        if (error is SocketException { SocketErrorCode: SocketError.ConnectionRefused } && Interlocked.Exchange(ref _lastDataRefusal, error) != error)
        {
            Post(new PumpItem(PumpItemKind.DataRefused) { Endpoint = to });
        }
    }

    public void OnDatagramSendFailed(in NodeEndpoint to, Exception error) => Post(new PumpItem(PumpItemKind.SendFailed) { Endpoint = to });

    public void OnDatagramsUsed(NodeEndpoint to) => Post(new PumpItem(PumpItemKind.DatagramsUsed) { Endpoint = to });

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    protected override void Work()
    {
        for (var i = 0; i < BatchSize && _outbox.Size < FlushBytes && _queue.Reader.TryRead(out var item); i++)
        {
            Handle(item);
            item.ReturnBuffer();
        }

        Flush();
    }

    protected override void End(bool hasFailed)
    {
        _queue.Writer.TryComplete();
        foreach (var call in _calls)
        {
            call.Fail(new GossipStateException("The call", GossipNodeState.Stopped));
        }

        while (_queue.Reader.TryRead(out var item))
        {
            item.Call?.Fail(new GossipStateException("The call", GossipNodeState.Stopped));
            item.ReturnBuffer();
        }
    }

    private void Handle(in PumpItem item)
    {
        if (item.Call is not null)
        {
            _calls.Add(item.Call); // first, so that the caller gets a result even if something below fails
        }

        var now = Now;
        switch (item.Kind)
        {
            case PumpItemKind.Packet:
                _engine.OnPacket(now, new PacketSource(item.Endpoint, item.ConnectionId), item.Buffer.AsSpan(0, item.Length));
                if (item.ConnectionId != 0)
                {
                    SlotsFor(item.Length).Release();
                }

                Links.Bind(item, _engine.Table);
                break;
            case PumpItemKind.Undeliverable or PumpItemKind.Refused:
                Undeliverable?.Invoke(item.Endpoint, item.Error); // first, because the engine would fail the joins without giving the reason
                _engine.OnUndeliverable(now, item.Endpoint, refused: item.Kind == PumpItemKind.Refused, Links.IsConnected);
                break;
            case PumpItemKind.DataRefused:
                _engine.OnDataRefused(now, item.Endpoint, Links.IsConnected);
                break;
            case PumpItemKind.Disconnected:
                if (item.Error?.GetBaseException() is SocketException) // excludes a connection that this node closed at the member's death
                {
                    _engine.Verdicts.OnPortWasOpen(item.Endpoint);
                }

                _engine.OnDisconnected(now, item.Endpoint);
                break;
            case PumpItemKind.Closed:
                _engine.Verdicts.OnPortWasOpen(item.Endpoint);
                _engine.OnClosed(now, item.Endpoint);
                break;
            case PumpItemKind.SendFailed:
                _engine.OnSendFailed(now, item.Endpoint);
                break;
            case PumpItemKind.DatagramsUsed:
                _engine.OnDatagramsUsed(now, item.Endpoint);
                break;
            case PumpItemKind.Call:
                item.Call!.Run(_engine, now);
                break;
            default:
                break; // a Wake item only makes the pump run, so that Flush checks the engine's deadline
        }
    }

    /// <summary>Ticks the engine if its deadline has passed, and then processes its outbox.</summary>
    private void Flush()
    {
        if (_engine.NextDeadline <= Clock.Time)
        {
            _engine.OnTick(Now);
        }

        // Handling an event can replace the engine, which fills the outbox again.
        while (_outbox.Transmits.Count > 0 || _outbox.Events.Count > 0 || _outbox.ViewChanged)
        {
            if (_outbox.ViewChanged)
            {
                // Publish the view before sending packets, so that this node already uses the new view when a peer receives an acknowledgement.
                ViewChanged?.Invoke(_engine);
            }

            Links.Transmit(_outbox);
            var events = _outbox.Events.ToArray();
            _outbox.Clear();

            foreach (var engineEvent in events)
            {
                if (engineEvent is { Kind: EngineEventKind.StateChanged, Before: not (MemberState.Joining or MemberState.Left), After: MemberState.Dead })
                {
                    if (_engine.Table.FindInstance(engineEvent.Subject) is { } dead)
                    {
                        dead.Signs = dead.Signs with { DiedConnected = Links.IsConnected(dead.Instance) };
                    }

                    Links.Disconnect(engineEvent.Subject, engineEvent.Endpoint);
                }

                EventRaised?.Invoke(engineEvent);
            }
        }

        foreach (var call in _calls)
        {
            call.Complete();
        }

        _calls.Clear();
        _timer.Arm(_engine.NextDeadline);
    }

    private void OnTimer()
    {
        _queue.Writer.TryWrite(new PumpItem(PumpItemKind.Wake));
        Wake(inline: true);
    }

    private async ValueTask EnqueueAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        var slots = SlotsFor(packet.Length);
        PumpItem item = default;
        var hasSlot = false;
        try
        {
            await Strand.EnterAsync(slots, Strand.Current(Scheduler), cancellationToken).ConfigureAwait(false);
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
}
