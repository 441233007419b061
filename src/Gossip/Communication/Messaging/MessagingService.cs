using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>Builds the parts of messaging, gives them the packets and views of the node, and stops them in order.</summary>
internal sealed class MessagingService : INodeService
{
    /// <summary>The number of other nodes' questions for a leader that may wait for the voters.</summary>
    public const int LeaderLookups = 8;

    /// <summary>
    /// The concurrency limit for the library's own requests: 4 for quick ones, plus those that wait for clients (16 key changes, forwarded messages and silo
    /// notices) or for the voters.
    /// </summary>
    private const int LibraryRequestConcurrency = 4 + 16 + ClientForwarder.Concurrency + SiloNoticeTransport.Concurrency + LeaderLookups;

    /// <summary>The longest time that a stopping node waits for its last acknowledgements and replies to be sent.</summary>
    private static readonly TimeSpan FinalAnswersTimeout = TimeSpan.FromSeconds(1);

    private readonly INodeContext _host;
    private readonly LaneTable _lanes;
    private readonly BestEffortSequencer _numbers;
    private readonly HandlerInvocation _invocation;
    private readonly HandlerDispatcher _dispatcher;
    private readonly HandlerDispatcher _libraryDispatcher;
    private readonly MessageIntake _intake;
    private readonly MessageReceiver _receiver;
    private readonly CompressionAnnouncer _announcer;
    private readonly PartStore _parts;
    private readonly Relay _relay;
    private readonly SilentSiloLogger _silenceLog;
    private readonly BackgroundWorkTracker _backgroundWork = new();
    private readonly List<Func<CancellationToken, Task>> _lastWords = [];
    private volatile bool _stopping;
    private volatile bool _stopped;

    public MessagingService(INodeContext host, SiloDirectory silos, MessageTypeRegistry types, MessagingOptions options, TimeSpan stopTimeout)
    {
        options.Validate();
        _host = host;
        Silos = silos;
        Types = types;
        Limits = FlowDefaults.Resolve(options, hasOrleans: types.Orleans is not null);
        Guards = new TypeGuards(Pipeline, _host);
        Hosted = new HostedMessages();
        Instruments = new MessagingInstruments(host);
        var transmitter = new EnvelopeTransmitter(host);
        var compression = new PayloadCompression(options);
        _announcer = new CompressionAnnouncer(host, compression);
        _relay = new Relay(host, host.MayRelay ? options.RelayBytes : 0, Counters, OnRelayed, ReportLost);
        _lanes = new LaneTable(host, silos, _relay, Counters, _backgroundWork, Limits);
        _numbers = new BestEffortSequencer(host);
        var maxMessageSize = types.MessageLimit = options.MessageSizeLimit;
        var stopped = new CancellationTokenSource(); // has no timer, so it needs no disposal
        var spaceWaiter = new QueueSpaceWaiter(host.TimeProvider, options.SendQueue, stopped.Token);
        var bestEffort = new BestEffortSender(host, _lanes, _numbers, transmitter, compression, Counters, spaceWaiter);
        Own = new LocalDelivery(host, this);
        var encoder = new MessageEncoder(host, compression);
        var requests = new RequestSender(host, silos, _lanes, encoder, Own, maxMessageSize);
        Sender = new MessageSender(host, silos, _lanes, compression, encoder, requests, bestEffort, Own, maxMessageSize);
        TargetSender = new TargetSender(host, silos, Sender, bestEffort, Own);
        _parts = new PartStore(maxMessageSize, options.HandlerBytes, host.TimeProvider);
        var describeNode = () => silos.Routing.Describe(host.Self);
        _invocation = new HandlerInvocation(
            host, Pipeline, Hosted, compression, requests.Parts, maxMessageSize, stopped, new DeadlineRefusals(host, describeNode), Counters, Instruments)
        {
            CallsUntilWarning = Limits.RunningUntilWarning,
            Leads = election => Elections?.Leads(election) == true,
        };
        _dispatcher = new HandlerDispatcher(Limits, host.ThreadTime, _invocation.RunAsync);
        _libraryDispatcher = new HandlerDispatcher(FlowDefaults.ForLibrary(Limits, LibraryRequestConcurrency), host.ThreadTime, _invocation.RunAsync);
        var sweeper = new QueueSweeper(Limits.SweepPeriod, _dispatcher, _invocation, host.TimeProvider);
        Queue = new HandlerQueue(host, _dispatcher, _invocation, Counters, sweeper, stopTimeout) { DescribeNode = describeNode };
        Handlers = new HandlerTable(Queue, types);
        Handlers.Add(PartFormat.Type, MessageVerb.Request, (context, _) => ValueTask.FromResult(_parts.OnPart(context)));
        new ClientForwarder(host, Sender).Serve(Handlers);
        _silenceLog = new SilentSiloLogger(host, silos);
        silos.Changed += (_, _) => OnRoutingChanged();
        _intake = new MessageIntake(
            host, types, Handlers, Queue, _dispatcher, _libraryDispatcher, _invocation, _parts, new PayloadFormats(types, compression), Counters);
        _receiver = new MessageReceiver(host, _lanes, new DatagramInbox(host, _intake, _backgroundWork, Counters), _intake, Counters);
        MessagingMetrics.Register(host.Meter, this, Counters);
    }

    public PacketKind? Packets => PacketKind.Data;

    /// <summary>Sends without middleware, for features that are built on messages.</summary>
    public MessageSender Sender { get; }

    public TargetSender TargetSender { get; }

    public FlowLimits Limits { get; }

    public LocalDelivery Own { get; }

    public HostedMessages Hosted { get; }

    public SiloDirectory Silos { get; }

    /// <summary>Set before the node starts.</summary>
    public IElections? Elections { get; set; }

    /// <summary>Cancelled when messaging has stopped.</summary>
    public CancellationToken Stopped => _invocation.Stopped;

    /// <summary>The middleware for everything that the node receives.</summary>
    public InboundPipeline Pipeline { get; } = new();

    public TypeGuards Guards { get; }

    /// <summary>The middleware for everything that the node sends.</summary>
    public OutboundPipeline Outbound { get; } = new();

    public HandlerTable Handlers { get; }

    public HandlerQueue Queue { get; }

    public MessageTypeRegistry Types { get; }

    public TimeProvider Time => _host.TimeProvider;

    public ILogger Logger => _host.Logger;

    public MessagingCounters Counters { get; } = new();

    public MessagingInstruments Instruments { get; }

    /// <summary>The number of sent requests and reliable messages that await their outcome. A message to several targets counts once for each target.</summary>
    public int InFlight => _lanes.Count;

    /// <summary>The memory that is charged to those calls.</summary>
    public long PendingBytes => Limits.PendingBytes - _lanes.Context.FreeBytes;

    /// <summary>The number of other nodes for which this node keeps send state, such as sequence numbers.</summary>
    public int KnownPeers => _lanes.KnownPeers + _numbers.Count;

    /// <summary>The connected clients that have exchanged reliable messages or requests with this node.</summary>
    public IEnumerable<NodeId> ClientPeers => _lanes.Peers.Where(id => _host.View.Find(id) is null && _host.Clients.Find(id) is not null);

    /// <summary>Describes each silo that has a <see cref="DeliveryStallReporter"/>.</summary>
    public IReadOnlyList<string> DeliveryProblems =>
        [.. Silos.Routing.View.Members.Select(member => _lanes.FindPaths(member.Instance)?.Alarm.Problem).OfType<string>()];

    /// <summary>The bytes held for large messages of which only some parts have arrived.</summary>
    public long PartBytes => _parts.Bytes;

    /// <summary>The number of running handlers.</summary>
    public int RunningHandlers => _dispatcher.Running;

    /// <summary>Whether a thread is handling or sending a message. A simulation's virtual clock does not advance while this is true.</summary>
    public bool IsBusy => _dispatcher.IsBusy || _libraryDispatcher.IsBusy || !_backgroundWork.WhenIdle().IsCompleted;

    /// <summary>Whether an ended call is resuming its caller. Not part of <see cref="IsBusy"/>, because a caller may block until the clock advances.</summary>
    public bool IsResumingCallers => _lanes.Callers.IsBusy;

    /// <summary>The number of received messages that are waiting for their handler.</summary>
    public int WaitingMessages => _dispatcher.Waiting;

    /// <summary>The number of waiting messages of each type. All publications count as one type.</summary>
    public IEnumerable<(int Type, int Waiting)> WaitingByType =>
        Handlers.Waiting.Append((MessageTypeNumber.Publication, Math.Max(0, WaitingMessages - Handlers.Waiting.Sum(static handler => handler.Waiting))));

    /// <summary>Finds a member by its id and generation. Returns null for a client and for any other generation.</summary>
    public ClusterMember? FindMember(NodeInstance instance) => _host.View.Find(instance.Id) is { } member && member.Instance == instance ? member : null;

    /// <summary>Handles a received, decrypted packet of kind <see cref="PacketKind.Data"/>. Accepts any bytes and never blocks.</summary>
    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (_stopped)
        {
            return;
        }

        if (packet.Length >= PacketHeader.Size && RelayFrame.IsRelayPacket(packet))
        {
            _relay.OnPacket(header, packet, connection);
        }
        else
        {
            _receiver.OnPacket(header, packet, connection);
        }
    }

    /// <summary>Handles a broadcast that another node sent through <see cref="INodeContext.TryBroadcastAsync"/>.</summary>
    public void OnBroadcast(NodeInstance origin, ReadOnlySpan<byte> envelope)
    {
        if (!_stopped)
        {
            _receiver.OnBroadcast(origin, envelope);
        }
    }

    /// <summary>Handles a frame of kind <see cref="PacketKind.Data"/> that could not be sent.</summary>
    public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        if (packet.Length < PacketHeader.Size)
        {
            return;
        }

        if (RelayFrame.IsRelayPacket(packet))
        {
            _relay.OnUndeliverable(packet);
        }
        else if (!_relay.TryRelay(packet))
        {
            ReportLost(packet);
        }
    }

    private void OnRoutingChanged()
    {
        _lanes.OnRoutingChanged(Silos.Routing);
        _silenceLog.OnRoutingChanged();
    }

    private void OnRelayed(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection via) => _receiver.OnPacket(header, packet, via);

    /// <summary>Reports a packet as lost, after it could be neither delivered directly nor relayed by another member.</summary>
    private void ReportLost(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        while (reader.Next())
        {
            if (reader.Field == (int)MessageKind.Lane)
            {
                _lanes.OnFailure(reader.Bytes);
                return;
            }

            if (reader.Field == (int)MessageKind.Envelope)
            {
                Counters.Dropped.Add();
            }
        }
    }

    /// <summary>Handles a changed view. If a member has left or died, the messages that await its answer fail.</summary>
    public void OnViewChanged(ClusterView view)
    {
        Silos.OnViewChanged(view);
        OnRoutingChanged();
        _numbers.OnViewChanged(Silos.Routing.View);
        _announcer.OnViewChanged(view);
    }

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent.Kind == LinkEventKind.Closed)
        {
            _lanes.OnDisconnected(linkEvent.Connection);
        }
    }

    public void OnConnectionReplaced(NodeInstance peer, NodeEndpoint endpoint) => _lanes.FindPaths(peer)?.OnConnectionReplaced(endpoint);

    public void Forget(IReadOnlySet<NodeInstance> nodes)
    {
        foreach (var node in nodes)
        {
            _lanes.Forget(node);
        }

        _numbers.OnViewChanged(Silos.Routing.View);
    }

    /// <summary>Lets a feature send its last requests when the node stops, while answers are still accepted. Called before the node starts.</summary>
    public void BeforeStop(Func<CancellationToken, Task> send) => _lastWords.Add(send);

    /// <summary>
    /// Sends one of the library's own requests, and retries until the member answers or the timeout expires. The request bypasses the middleware, which is
    /// only for application messages.
    /// </summary>
    public Task<(NodeInstance Target, Answer Answer)> SendLibraryRequestAsync(
        NodeId to, int type, MessagePayload payload, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ThrowIfStopping();
        return Sender.Requests.RequestWithRetryAsync(to, type, payload, new RequestOptions { Timeout = timeout }, cancellationToken);
    }

    /// <summary>
    /// Excludes the calling handler from those that a shutdown waits for. A handler that stops the node would otherwise wait for itself.
    /// </summary>
    public void ExcludeCurrentHandlerFromDrain()
    {
        if (HandlerSlot.Current is { } slot)
        {
            _dispatcher.Exclude(slot);
        }
    }

    /// <summary>Whether messages are refused from the drain until <see cref="Close"/>. Senders would otherwise wait for a voter that lingers.</summary>
    public bool RefusesAfterDrain { get; set; }

    /// <summary>
    /// Stops messaging without throwing. Refuses new work, and waits for running handlers and unanswered sends until <paramref name="deadline"/> fires. Then
    /// cancels the handlers, and reports the remaining sends as timed out. Afterwards, only handlers that ignore their token still run.
    /// </summary>
    public async Task DrainAsync(CancellationToken deadline)
    {
        _stopping = true;
        await Task.WhenAll(_lastWords.Select(send => send(deadline))).ConfigureAwait(false);
        _intake.BeginStop();
        try
        {
            await _lanes.WhenReadersFinished().WaitAsync(deadline).ConfigureAwait(false); // first, because packets that are still being read can start handlers
            await Task.WhenAll(_dispatcher.WhenIdle(), _lanes.WhenIdle()).WaitAsync(deadline).ConfigureAwait(false);
            await _backgroundWork.WhenIdle().WaitAsync(deadline).ConfigureAwait(false);
            await _dispatcher.WhenIdle().WaitAsync(deadline).ConfigureAwait(false); // for the datagrams that were unpacked meanwhile
        }
        catch (OperationCanceledException)
        {
            _host.Logger.DrainTimedOut(_dispatcher.Running, InFlight);
        }

        foreach (var message in _libraryDispatcher.Close().Concat(_dispatcher.Close()))
        {
            _invocation.Finish(message, Answer.Refused(Refusal.Stopping));
            message.Answers?.Outlet?.Send(mayDefer: false);
        }

        _lanes.SendRemaining();
        await _backgroundWork.WhenIdle()
            .WaitAsync(FinalAnswersTimeout, _host.TimeProvider, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // other threads may still be sending answers
        if (!RefusesAfterDrain || deadline.IsCancellationRequested)
        {
            Close();
        }
    }

    /// <summary>Ends all calls, and ignores packets from now on.</summary>
    public void Close()
    {
        if (_stopped)
        {
            return;
        }

        _stopped = true;
        _invocation.Stop();
        _lanes.Close();
        _parts.Close();
    }

    public void ThrowIfStopping()
    {
        if (_stopping)
        {
            throw new GossipStoppedException();
        }

        _host.ThrowIfNotMember();
    }
}
