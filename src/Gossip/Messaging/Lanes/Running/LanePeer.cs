using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Drives the <see cref="LaneEngine"/> for one generation of another node. Gives it a lock, the time, a timer, a thread and a connection. Thread-safe.
/// </summary>
internal sealed class LanePeer : AnswerPath, IThreadPoolWorkItem, IChainedWork
{
    /// <summary>The largest number of frames that share a system call.</summary>
    private const int MaxFramesPerWrite = 16;

    /// <summary>The number of messages at which a burst is sent in part, so that the other node can begin. Smaller batches cost more than they gain.</summary>
    private const int CallsPerBatch = 128;

    /// <summary>The time for which the wall clock is derived from the monotonic clock, so that a message needs only one clock reading.</summary>
    private static readonly TimeSpan WallClockInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>The time after which any caller or reader makes a transmission that still waits for the thread pool.</summary>
    private static readonly TimeSpan PoolPatience = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new(); // guards the engine; never held while calling the transport, a handler or a continuation
    private readonly Lock _receiveLock = new(); // serializes frames, which can arrive on two connections at the same time
    private readonly LaneTable _table;
    private readonly LaneEngine _lane;
    private readonly LaneRoute _route;
    private readonly PathFinder _paths;
    private readonly LaneReader _reader;
    private readonly LaneSendPool _sends;
    private readonly ITimer _timer;
    private readonly SendResult _handled;
    private long _now = long.MinValue;
    private long _timerDueAt = long.MaxValue;
    private (long ValidUntil, long Offset) _wallClock = (long.MinValue, 0);
    private bool _isStarved; // this peer is queued in the LaneTable, because a call is waiting for a MaxPending slot
    private bool _isDeferred; // the transmission is waiting for a pool thread
    private long _deferredAt;

    public LanePeer(LaneTable table, NodeInstance instance)
    {
        _table = table;
        Instance = instance;
        Datagrams = new DatagramOutbox(table.Host, instance, table.Context.Counters);
        _lane = new LaneEngine(table.Context, instance);
        _route = new LaneRoute(table.Host, instance);
        _paths = new PathFinder(table, instance, _lane, _route, _gate);
        _reader = new LaneReader(instance, _lane.Calls, _gate);
        _sends = new LaneSendPool(this);
        _handled = new Answer(SendOutcome.Handled).ToResult(instance);
        _timer = table.CreateTimer(static peer => ((LanePeer)peer!).OnTimer(), this);
    }

    public NodeInstance Instance { get; }

    /// <inheritdoc cref="LaneHeader.ReadsBundles"/>
    public bool ReadsBundles { get; set; }

    public WorkChain Callers => _table.Callers;

    /// <summary>Sends the best-effort messages to the other node. They do not use the lanes.</summary>
    public DatagramOutbox Datagrams { get; }

    /// <inheritdoc cref="LaneEngine.IdleSince"/>
    public long? IdleSince => Read(static lane => lane.IdleSince);

    /// <inheritdoc cref="LaneCalls.HasSpareMemory"/>
    public bool HasSpareMemory => Read(static lane => lane.Calls.HasSpareMemory);

    /// <inheritdoc cref="LaneCalls.Count"/>
    public int Count => Read(static lane => lane.Calls.Count);

    /// <inheritdoc cref="LaneEngine.HasRoomToPost"/>
    public bool HasRoomToPost => Read(static lane => lane.HasRoomToPost);

    /// <summary>The latest result of a <see cref="JointSend"/> whose first target is this node. The next one mostly equals it.</summary>
    public SendResult? LastJointResult { get; set; }

    public SendResult ToResult(in Answer answer) => answer.Outcome == SendOutcome.Handled ? _handled : answer.ToResult(Instance);

    public ValueTask<SendResult> SendAsync(
        in LaneMessage message, TimeSpan timeout, QueueFullMode whenFull, bool failsFast, CancellationToken cancellationToken)
    {
        LaneSend send;
        using (BeginTurn())
        {
            send = _sends.Rent(isReusable: !cancellationToken.CanBeCanceled).Initialize(timeout, failsFast);
            _lane.Begin(send, message, whenFull, ReadTime());
        }

        SendFullBatch();
        return send.WaitAsync(cancellationToken);
    }

    public void Send(SendPart part, in LaneMessage message, SendOptions options, long now)
    {
        (part.Peer, part.Timeout, part.FailsFast) = (this, options.Timeout, options.FailsFast);
        using (BeginTurn())
        {
            _lane.Begin(part, message, options.WhenFull, TimeAt(now));
        }

        SendFullBatch();
    }

    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(in LaneMessage message, LaneRequest request, CancellationToken cancellationToken)
    {
        using (BeginTurn())
        {
            _lane.Begin(request, message, QueueFullMode.Fail, ReadTime());
        }

        return request.WaitAsync(cancellationToken);
    }

    /// <inheritdoc cref="LaneEngine.TryPost"/>
    public bool TryPost(in LaneMessage message, TimeSpan timeout)
    {
        bool isPosted, shouldTakeOver;
        using (BeginTurn())
        {
            isPosted = _lane.TryPost(message, timeout, ReadTime());
            shouldTakeOver = isPosted && _lane.HasBacklog && TryTakeDeferred();
        }

        if (shouldTakeOver)
        {
            Transmit(LaneUrgency.Inline); // a backlog has built up before the pool thread could run
        }

        return isPosted;
    }

    /// <summary>Ends a call that its caller has cancelled.</summary>
    public void Cancel(PendingCall call, CancellationToken cancellationToken)
    {
        using var turn = BeginTurn();
        _lane.Cancel(call, ReadTime(), cancellationToken);
    }

    /// <inheritdoc cref="LaneEngine.StartWaiting"/>
    public void StartWaiting()
    {
        using var turn = BeginTurn();
        _isStarved = false;
        _lane.StartWaiting(ReadTime());
    }

    /// <inheritdoc cref="LaneEngine.Abandon"/>
    public void Abandon()
    {
        using var turn = BeginTurn();
        _lane.Abandon();
        _sends.Clear();
    }

    /// <inheritdoc cref="LaneCalls.Trim"/>
    public void Trim()
    {
        using var turn = BeginTurn();
        _lane.Calls.Trim();
        _sends.Clear();
    }

    /// <inheritdoc cref="LaneEngine.OnRestarted"/>
    public void OnRestarted(in LaneHeader refusal)
    {
        using var turn = BeginTurn();
        _lane.OnRestarted(refusal);
    }

    /// <inheritdoc cref="LaneEngine.Close"/>
    public void Close(in Answer? reason = null)
    {
        using var turn = BeginTurn();
        _lane.Close(reason ?? Answer.MemberLeft);
        _timer.Dispose();
    }

    /// <summary>Handles a received packet. <paramref name="messages"/> is the part after the lane header.</summary>
    public void OnPacket(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, MessageIntake intake)
    {
        LaneEffects effects;
        lock (_receiveLock)
        {
            bool isNext;
            lock (_gate)
            {
                _route.OnArrival(origin.Connection);
                isNext = _lane.OnHeader(header, messages.Length, _table.Now);
                SetTimer(); // already here, because an inline handler can take long
            }

            var skipped = isNext ? _reader.Read(header, origin, messages, intake) : 0;
            lock (_gate)
            {
                _reader.MoveRepliesTo(_lane.Outbox);
                _lane.OnPacketRead(skipped, ReadTime());
                effects = TakeEffects();
            }
        }

        Apply(effects);
    }

    /// <summary>Handles a packet that only tests the path on which it arrived.</summary>
    public void OnProbe(PathProbe probe, ITransportConnection connection)
    {
        if (_paths.OnProbe(probe, connection))
        {
            using var turn = BeginTurn();
            _lane.OnPathChanged(_table.Now);
        }
    }

    /// <summary>Blocks until the packet that is being handled, if any, is finished.</summary>
    public void WaitForReader()
    {
        lock (_receiveLock)
        {
            // Taking the lock is the wait: a reading thread holds it while it runs inline handlers.
        }
    }

    public override void AddHandled(ulong sequence)
    {
        lock (_gate)
        {
            _lane.AddHandled(sequence);
        }
    }

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        lock (_gate)
        {
            _lane.AddAnswer(mode, sequence, answer);
        }
    }

    public override void Send(bool mayDefer)
    {
        if (_lane.Answers.MayEnd(mayDefer))
        {
            using var turn = BeginTurn();
            _lane.SendAnswers(mayDefer, _table.Now);
        }
    }

    /// <inheritdoc cref="LaneEngine.ResendAnswers"/>
    public void ResendAnswers()
    {
        using var turn = BeginTurn();
        _lane.ResendAnswers(_table.Now);
    }

    /// <summary>Handles a packet that did not reach the network. <paramref name="stamp"/> is the number of its transmission.</summary>
    public void OnFailure(ulong stamp)
    {
        using var turn = BeginTurn();
        RecordFailure(stamp);
    }

    public bool Uses(ITransportConnection connection) => _route.Uses(connection);

    /// <summary>Handles the end of a connection that this peer <see cref="Uses"/>.</summary>
    public void OnDisconnected()
    {
        using var turn = BeginTurn();
        _route.ForgetConnections();
        _lane.OnDisconnected(_table.Now);
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (TryTakeDeferred())
        {
            Transmit(LaneUrgency.Complete);
        }
    }

    int IChainedWork.Run()
    {
        ((IThreadPoolWorkItem)this).Execute();
        return 0;
    }

    private void OnTimer()
    {
        using var turn = BeginTurn();
        _timerDueAt = long.MaxValue;
        if (_lane.OnTimer(ReadTime()))
        {
            _route.SwitchTo(null);
        }
    }

    private void SendFullBatch()
    {
        if (_lane.UnsentCalls >= CallsPerBatch && TryTakeDeferred()) // without the lock, the count is a hint
        {
            Transmit(LaneUrgency.Inline);
        }
    }

    private void Transmit(LaneUrgency urgency)
    {
        var hasMore = urgency == LaneUrgency.Deferred || TransmitOnce();
        while (hasMore && urgency == LaneUrgency.Complete)
        {
            hasMore = TransmitOnce();
        }

        if (!hasMore)
        {
            return;
        }

        _deferredAt = _now;
        Volatile.Write(ref _isDeferred, true);
        if (Callers.IsInBurst)
        {
            Callers.Add(this); // behind the other callers of the burst, whose next messages then share the frame
        }
        else
        {
            _table.Host.Defer(this);
        }
    }

    /// <summary>Takes over a transmission that is waiting for a pool thread. Only one caller succeeds.</summary>
    private bool TryTakeDeferred() => Volatile.Read(ref _isDeferred) && Interlocked.Exchange(ref _isDeferred, false);

    /// <summary>Sends up to <see cref="MaxFramesPerWrite"/> packets. Returns true when there is more to send.</summary>
    private bool TransmitOnce()
    {
        var header = _table.Host.Header();
        for (var count = 0; count < MaxFramesPerWrite && TryTakePacket(header, out var packet); count++)
        {
            var isQueued = false;
            try
            {
                isQueued = _route.TryQueue(packet.Bytes.Span);
                _paths.OnPacketSent();
            }
            catch (Exception error)
            {
                _table.Host.Logger.TransmissionFailed(Instance, error); // not rethrown: this may be an application thread, and the frame is retried
            }

            lock (_gate)
            {
                packet.Frame?.EndSending();
                if (!isQueued)
                {
                    RecordFailure(packet.Stamp);
                    SetTimer();
                }
            }
        }

        _route.Flush();
        using var turn = BeginTurn();
        if (_lane.EndTransmission(_table.Now))
        {
            return true;
        }

        _table.BackgroundWork.End();
        return false;
    }

    private bool TryTakePacket(in PacketHeader header, out LanePacket packet)
    {
        lock (_gate)
        {
            var isTaken = _lane.TryTakePacket(header, _table.Now, out packet);
            SetTimer();
            return isTaken;
        }
    }

    private void ProbeOtherPaths()
    {
        try
        {
            _paths.OnStalled();
        }
        catch (Exception error)
        {
            _table.Host.Logger.TransmissionFailed(Instance, error); // not rethrown: this is the thread of a timer
        }
    }

    /// <summary>Performs the work that the engine asked for. Called after the lock is released.</summary>
    private void Apply(in LaneEffects effects)
    {
        if (effects.Ended is { } ended)
        {
            foreach (var (call, answer) in ended)
            {
                call.End(answer);
            }
        }

        if (effects.Transmit != LaneUrgency.None)
        {
            Transmit(effects.Transmit);
        }
        else if (_now - _deferredAt > PoolPatience.Ticks && TryTakeDeferred())
        {
            Transmit(LaneUrgency.Inline);
        }

        if (effects.MustProbe)
        {
            ProbeOtherPaths();
        }

        if (effects.FreedSlots > 0 || effects.IsStarved)
        {
            _table.ReleaseSlots(effects.FreedSlots);
        }
    }

    private T Read<T>(Func<LaneEngine, T> read)
    {
        lock (_gate)
        {
            return read(_lane);
        }
    }

    private Turn BeginTurn() => new(this);

    // The members below are called with the lock held.

    private LaneTime ReadTime() => TimeAt(_table.Now);

    private LaneTime TimeAt(long reading)
    {
        var now = _now = Math.Max(_now, reading); // the timer may have run since a reading from outside the lock
        if (now >= _wallClock.ValidUntil)
        {
            _wallClock = (now + WallClockInterval.Ticks, _table.Host.TimeProvider.GetUtcNow().UtcTicks - now);
        }

        return new LaneTime(now, now + _wallClock.Offset);
    }

    private void RecordFailure(ulong stamp)
    {
        if (_lane.OnFailure(stamp, _table.Now))
        {
            _route.StopRelaying(); // the relay cannot reach the target
        }
    }

    private void SetTimer()
    {
        if (_lane.Outbox.WakeAt < _timerDueAt)
        {
            _timerDueAt = _lane.Outbox.WakeAt;
            _timer.FireAfter(TimeSpan.FromTicks(_timerDueAt - _table.Now));
        }
    }

    private LaneEffects TakeEffects()
    {
        var effects = _lane.Outbox.TakeEffects();
        if (effects.Transmit != LaneUrgency.None)
        {
            _table.BackgroundWork.Begin();
        }

        if (effects.IsStarved && !_isStarved)
        {
            _isStarved = true;
            _table.AddStarved(this);
        }

        SetTimer();
        return effects;
    }

    /// <summary>Holds the lock for one input to the engine. Disposing of it releases the lock, and then performs the work that the engine asked for.</summary>
    private ref struct Turn(LanePeer peer)
    {
        private readonly LanePeer _peer = peer;
        private Lock.Scope _scope = peer._gate.EnterScope();

        public void Dispose()
        {
            LaneEffects effects;
            try
            {
                effects = _peer.TakeEffects();
            }
            finally
            {
                _scope.Dispose();
            }

            _peer.Apply(effects);
        }
    }
}
