using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>
/// Hosts one replicated register (the table or the lock store) on a node. It connects the Paxos engine to a pump, local storage and the
/// network. Nothing is sent before it is started.
/// </summary>
internal sealed class RegisterHost : INodeService, IRegister, IAsyncDisposable
{
    private readonly INodeContext _node;
    private readonly PaxosEngine _engine;
    private readonly StorageWriter _writer;
    private readonly PaxosTransport _links;
    private readonly AnnouncementPublisher _publisher;
    private readonly PeerDirectory _directory;
    private readonly RegisterMetrics _metrics;
    private readonly IRegisterExtension? _extension;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _gaveWay = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _mayStop;
    private volatile RegisterValue? _known;
    private volatile RegisterValue? _held;
    private volatile Configuration? _voters;
    private volatile int _successions;
    private volatile bool _isBarred;
    private volatile bool _usesDisks;
    private volatile bool _awaitsInit;
    private volatile TableStatus? _lastStatus;
    private ClusterView? _readView;
    private long _answeredHeight;
    private Counter _elections;
    private bool _wasLeading;
    private int _isViewPending;
    private int _concessions;

    public RegisterHost(
        INodeContext node, RegisterRole role, PaxosSetup setup, IAcceptorStorage storage, RegisterMetrics metrics, IRegisterExtension? extension = null)
    {
        _node = node;
        Role = role;
        Setup = setup;
        _metrics = metrics;
        _extension = extension;
        var outbox = new PaxosOutbox();
        _directory = new PeerDirectory(role.Keys);
        _links = new PaxosTransport(node, setup.Self, setup.Format, role);
        _engine = new PaxosEngine(setup, storage.Recovered ?? new Acceptor(setup.Acceptor), outbox);
        DurableStorage = storage as DiskStorage;
        _writer = new StorageWriter(storage, OnDiskConditionChanged, node.TimeProvider)
        {
            Superseded = DurableStorage is null ? null : new SupersededCopies(node, role, DurableStorage),
            Flushes = new SlowFlushTracker(node.TimeProvider, OnSlowFlush),
        };
        _publisher = new AnnouncementPublisher(role.Keys, node, error => PaxosLog.NoticeRefused(node.Logger, role.Name, error), _stop.Token);
        Pump = new PaxosPump(_engine, outbox, ProcessOutbox, node.TimeProvider) { Name = role.Name, Failed = OnPumpFailed };
        Router = new PaxosRouter(setup.Self, Pump, _links, _writer, extension);
        Calls = new RegisterCalls(role, _engine, setup, Pump, node) { Flushes = _writer.Flushes };
        Succession = new SuccessionWaiters(Pump, ReadView);
        storage.BackgroundFailed = () => Pump.Post((_, _) => _writer.Repair());
        metrics.Add(this);
    }

    public RegisterRole Role { get; }

    public PaxosSetup Setup { get; }

    /// <summary>Null if the votes are kept in memory.</summary>
    public DiskStorage? DurableStorage { get; }

    public PaxosPump Pump { get; }

    /// <summary>The engine. Outside of a simulation on one thread, only the <see cref="Pump"/> may use it.</summary>
    public PaxosEngine Engine => _engine;

    public PaxosRouter Router { get; }

    public RegisterCalls Calls { get; }

    public SuccessionWaiters Succession { get; }

    /// <summary>Called on the pump after each batch of inputs, with the view that the engine has.</summary>
    public Action<PaxosEngine, ClusterView>? BatchHandled { get; set; }

    /// <summary>Called on the pump when the node has left a register that it could have gone on with.</summary>
    public Action? Conceded { get; set; }

    /// <summary>Completes at the first <see cref="PaxosEventKind.GaveWay"/>, before any call sees the other register.</summary>
    public Task GaveWay => _gaveWay.Task;

    public RegisterValue? Known => _known;

    /// <summary><see cref="Known"/>, or on a voter whose client keeps no value, that of the acceptor. The latter may not be chosen yet.</summary>
    public RegisterValue? Held => _held ?? _known;

    /// <summary>The height of <see cref="Held"/>, or on a node that holds no value, the greatest one that an answer has named.</summary>
    public long Height => Held?.State.Height ?? Volatile.Read(ref _answeredHeight);

    /// <summary>The current voters. Null until the node knows the register.</summary>
    public Configuration? Voters => _voters;

    /// <summary>The number of predecessors of the register.</summary>
    public int Successions => _successions;

    /// <inheritdoc cref="PlatformListState.Barred"/>
    public bool IsBarred => _isBarred;

    /// <inheritdoc cref="PaxosContext.UsesDisks"/>
    public bool UsesDisks => _usesDisks;

    /// <inheritdoc cref="PaxosEngine.AwaitsInit"/>
    public bool AwaitsInit => _awaitsInit;

    /// <summary>The error that stops this node from voting until its process restarts, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The error that keeps this node from writing to its storage at present, or null.</summary>
    public Exception? StorageError { get; private set; }

    /// <inheritdoc cref="SlowFlushTracker.Latest"/>
    public SlowFlush? SlowFlush => _writer.Flushes?.Latest;

    /// <summary>The number of times that this node became the coordinator.</summary>
    public long Elections => _elections.Value;

    public PacketKind? Packets => PacketKind.Paxos;

    /// <summary>
    /// Whether the pump has work, or the files are being closed. A virtual clock must not run past the timeout of the shutdown while the real disk works.
    /// </summary>
    public bool IsBusy => Pump.IsBusy || !_writer.Closing.IsCompleted;

    public void Start()
    {
        DurableStorage?.Ownership.CountOpening();
        Pump.Start();
        OnViewChanged(_node.View);
    }

    public void OnViewChanged(ClusterView view)
    {
        if (Interlocked.Exchange(ref _isViewPending, 1) == 0)
        {
            Pump.Post((engine, now) =>
            {
                Volatile.Write(ref _isViewPending, 0);
                ReadView(engine, now);
            });
        }
    }

    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection) => Router.OnPacket(header.Sender.Id, packet);

    public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => OnUnreachable(to, hasOnlyClosed: false);

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent is { Kind: LinkEventKind.Closed, Peer.IsNone: false })
        {
            OnUnreachable(linkEvent.Peer, hasOnlyClosed: true);
        }
    }

    public void OnConnectionReplaced(NodeInstance peer, NodeEndpoint endpoint) => Pump.Post((engine, now) => engine.OnConnectionReplaced(now, peer.Id));

    public async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var limit = LimitTimeout(timeout);
        return (await CallAsync(isChange: true, (engine, now, ticket) => engine.Change(now, ticket, body, now + limit), limit, cancellationToken)
            .ConfigureAwait(false)).Result;
    }

    public async ValueTask<RegisterValue> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var limit = LimitTimeout(timeout);
        return (await CallAsync(isChange: false, (engine, now, ticket) => engine.Read(now, ticket, now + limit), limit, cancellationToken)
            .ConfigureAwait(false)).Value!;
    }

    /// <summary>Reads like <see cref="ReadAsync"/>. The result has the value if this node holds it or was sent it, and otherwise the answer.</summary>
    public ValueTask<ClientResult> AskAsync(IReadQuery question, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var limit = LimitTimeout(timeout);
        return CallAsync(isChange: false, (engine, now, ticket) => engine.Read(now, ticket, now + limit, question), limit, cancellationToken);
    }

    /// <summary>Makes an empty linearizable read, which proves that a majority answers, and finds the current voters.</summary>
    public ValueTask<ClientResult> ProveMajorityAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        AskAsync(new NoQuestion(), timeout, cancellationToken);

    public ValueTask<IAsyncDisposable> TakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken) => Calls.TakeTurnAsync(timeout, cancellationToken);

    /// <summary>Gets the status of the register and its voters, as far as this node knows it.</summary>
    public Task<TableStatus> GetStatusAsync(CancellationToken cancellationToken) => Pump.InvokeAsync(CreateStatus, cancellationToken);

    /// <summary>
    /// Requests a fresh status of the register, and returns the latest one without waiting. If the engine is busy, the result is the status from an
    /// earlier call, or null if there is none.
    /// </summary>
    public TableStatus? PollStatus()
    {
        Pump.Post((engine, now) => _lastStatus = CreateStatus(engine, now), runInline: true);
        return _lastStatus;
    }

    /// <summary>
    /// Before this node leaves, waits until the register would still have a majority without it. Another node may first have to replace it as a voter. If no
    /// node can replace it, the wait ends anyway.
    /// </summary>
    public async Task LeaveAsync(CancellationToken deadline)
    {
        var mayStop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Pump.Post((engine, now) =>
        {
            _mayStop = mayStop;
            engine.BeginShutdown(now);
        });
        try
        {
            await Pump.WaitAsync(mayStop.Task, deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // If the wait was cancelled, the node leaves anyway. Warn only if the register still needs its vote.
            if (!mayStop.Task.IsCompleted
                && await Pump.InvokeAsync(static (engine, _) => engine.IsVoter && !engine.MayStop, CancellationToken.None).ConfigureAwait(false))
            {
                PaxosLog.VoteNotGivenAway(_node.Logger, Role.Name);
            }

            if (!mayStop.Task.IsCompleted && await Pump.InvokeAsync(static (engine, _) => engine.MayHaveLastCopy, CancellationToken.None).ConfigureAwait(false))
            {
                PaxosLog.CopyNotHandedOver(_node.Logger, Role.Name);
            }
        }
        catch (GossipStateException)
        {
            // The pump failed and logged the reason.
        }
    }

    /// <inheritdoc cref="StorageWriter.MarkOutdated"/>
    public void MarkOutdated() => _writer.MarkOutdated();

    /// <summary>
    /// Stops voting after another process has opened the directory. The announcement is withdrawn, because members would take two open counts of one replica
    /// for a copied directory, and the new owner would mark it as outdated.
    /// </summary>
    public void OnDirectoryLost()
    {
        _publisher.Withdraw();
        Pump.Post((_, _) => _writer.Repair()); // the write fails, which reports the loss and ends the votes
    }

    public void Rejoin() => Pump.Post(static (engine, now) => engine.CancelShutdown(now));

    public async ValueTask DisposeAsync()
    {
        await Pump.DisposeAsync().ConfigureAwait(false);
        await _stop.CancelAsync().ConfigureAwait(false);
        await _publisher.DisposeAsync().ConfigureAwait(false);
        await _writer.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>
    /// Gives the engine the node's current view. Users see a view before <see cref="OnViewChanged"/> is called, so their calls that judge the voters need this.
    /// </summary>
    private void ReadView(PaxosEngine engine, Instant now)
    {
        var view = _node.View;
        if (ReferenceEquals(view, _readView))
        {
            return;
        }

        _readView = view;
        if (view.Find(Setup.Self.Id) is { } self && MinorityShutdown.IsAnnounced(self))
        {
            engine.OnStopAnnounced();
        }

        engine.OnPeers(now, _directory.Read(view));
        _usesDisks = engine.UsesDisks;
        _awaitsInit = engine.AwaitsInit;
    }

    private TableStatus CreateStatus(PaxosEngine engine, Instant now)
    {
        ReadView(engine, now);
        return TableStatusReport.Create(engine, Setup, Role.Keys, _readView!, _node.LastFailedJoin, now);
    }

    private TimeSpan LimitTimeout(TimeSpan timeout) => MinorityShutdown.LimitTimeout(timeout, _node.View, _voters);

    private ValueTask<ClientResult> CallAsync(bool isChange, Action<PaxosEngine, Instant, Ticket> begin, TimeSpan timeout, CancellationToken token) =>
        _metrics.IsEnabled ? _metrics.MeasureAsync(this, isChange, begin, timeout, token) : Calls.CallAsync(isChange, begin, timeout, token);

    /// <summary>Handles a node that could not be reached, or whose connection ended. Its process may have ended.</summary>
    private void OnUnreachable(in NodeEndpoint endpoint, bool hasOnlyClosed)
    {
        if (_links.Find(endpoint) is { } node)
        {
            Pump.Post((engine, now) => engine.OnUnreachable(now, node, hasOnlyClosed));
        }
    }

    private void ProcessOutbox(PaxosOutbox outbox)
    {
        if (outbox.Events.Exists(static paxosEvent => paxosEvent.Kind == PaxosEventKind.StoreSuperseded))
        {
            _writer.MarkOutdated(); // first, so that no further vote of this replica is sent
        }

        if (_concessions != _engine.Concessions)
        {
            OnConceded(outbox);
        }

        CountElection();
        Router.Send(outbox);
        PublishState(); // before the calls complete, so that each caller sees the value that its result refers to
        Calls.Complete(outbox);
        Succession.Complete(outbox, _engine.HistoryId);
        foreach (var paxosEvent in outbox.Events)
        {
            PaxosLog.Report(_node.Logger, Role, paxosEvent);
        }

        var committedHeight = _engine.IsLeading ? _engine.Proposer.Chosen?.State.Height : null;
        _publisher.SetAnnouncement(_engine.Announcement, committedHeight ?? AnnouncementPublisher.NoHeight);
        _extension?.OnBatch(_engine.HistoryId);
        if (_readView is not null)
        {
            BatchHandled?.Invoke(_engine, _readView);
        }

        if (_engine.MayStop)
        {
            _mayStop?.TrySetResult();
        }
    }

    private void OnConceded(PaxosOutbox outbox)
    {
        _concessions = _engine.Concessions;
        Conceded?.Invoke();
        if (outbox.Events.Exists(static paxosEvent => paxosEvent.Kind == PaxosEventKind.GaveWay))
        {
            _gaveWay.TrySetResult();
        }
    }

    private void CountElection()
    {
        var isLeading = _engine.IsLeading;
        if (isLeading && !_wasLeading)
        {
            _elections.Add(1);
        }

        _wasLeading = isLeading;
    }

    /// <summary>Copies the engine's state to the fields that other threads read.</summary>
    private void PublishState()
    {
        _successions = (int)_engine.HistoryId.Ordinal;
        _isBarred = _engine.IsBarred;
        _known = _engine.Known;
        _voters = _engine.Configuration;
        Volatile.Write(ref _answeredHeight, _engine.KnownHeight);
        _held = Setup.Answerer is not null && _engine.Acceptor.IsVoter ? _engine.Acceptor.Value : null;
    }

    private void OnSlowFlush(TimeSpan duration) => PaxosLog.FlushIsSlow(_node.Logger, SlowFlushTracker.Describe(duration), DurableStorage?.Path);

    private void OnPumpFailed(Exception error)
    {
        Failure = error;
        PaxosLog.PumpFailed(_node.Logger, Role.Name, error);
    }

    private void OnDiskConditionChanged(DiskCondition condition)
    {
        StorageError = condition.Error;
        if (condition.Error is not { } error)
        {
            PaxosLog.StoreRecovered(_node.Logger);
            Pump.Post(static (engine, now) => engine.OnStorageRecovered(now));
            return;
        }

        if (condition.IsPermanent)
        {
            // Setting Failure makes the liveness check request a restart. It stays null if another process uses the directory, because a restart would
            // only take the directory from that process.
            Failure = error is TableStoreException { Failure: TableStoreFailure.InUse } ? null : error;
            PaxosLog.StoreLost(_node.Logger, Role.Name, error);
        }
        else
        {
            PaxosLog.StoreFailed(_node.Logger, Role.Name, error);
        }

        Pump.Post(
            (engine, now) => engine.OnStorageFailed(
                now,
                $"this node does not vote{(condition.IsPermanent ? "" : " until it can write to its storage again (it keeps retrying)")}: "
                + $"{error.Message.TrimEnd('.')}"));
    }

    private sealed class NoQuestion : IReadQuery
    {
        public byte[] Encode() => [];
    }
}
