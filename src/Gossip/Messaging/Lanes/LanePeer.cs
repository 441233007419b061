namespace Gossip.Messaging;

/// <summary>
/// The state for reliable messaging with one generation of another node: a lane in each direction, the pending calls, the timer and the connection.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A lane is an ordered, acknowledged sequence of frames. A call is a message or request that awaits its outcome. Each call needs one of this node's
/// <see cref="MessagingOptions.MaxPending"/> slots. A message also needs room in the other node's flow-control window.
/// </remarks>
internal sealed partial class LanePeer : AnswerPath, IThreadPoolWorkItem
{
    /// <summary>
    /// The smallest flow-control window: the number of sent messages that may be unfinished at the other node. It applies until the other node announces a
    /// larger window.
    /// </summary>
    public const int MinWindow = 1024;

    /// <summary>
    /// The number of failed transmissions after which a call with <see cref="PendingCall.FailsFast"/> fails. These attempts take a few tenths of a second,
    /// which is enough time to replace a broken connection.
    /// </summary>
    private const int FailFastAttempts = 4;

    private static readonly Answer MemberLeftAnswer = new(SendOutcome.Left, "the member left, died or restarted");

    private readonly Lock _gate = new(); // never held while calling the transport, a handler or a continuation
    private readonly LaneTable _table;
    private readonly OutgoingLane _out;
    private readonly IncomingLane _in = new();
    private readonly CallRing _calls = new();
    private readonly LinkedList<WaitingCall> _waiting = new();
    private readonly NumberRanges _handled = new(AnswerFields.MaxCount); // messages that were handled, and whose answers are not in a frame yet
    private readonly ITimer _timer;
    private LaneSend? _sendPool;
    private Answer? _closeReason;
    private ulong _sentMessages;
    private ulong _finishedMessages; // the sent messages that the other node reports as finished
    private int _window = MinWindow;
    private TimeSpan _lastUsedAt;
    private bool _isStarved; // this peer is queued in the LaneTable, because a call is waiting for a MaxPending slot

    public LanePeer(LaneTable table, NodeInstance instance)
    {
        _table = table;
        Instance = instance;
        OrderingKey = instance;
        HandledResult = new SendResult([new TargetResult(instance, SendOutcome.Handled, null)]);
        Datagrams = new DatagramOutbox(table.Host, instance, table.Counters);
        _out = new OutgoingLane(table.NextLane());
        _timer = table.CreateTimer(static peer => ((LanePeer)peer!).OnTimer(), this);
    }

    public NodeInstance Instance { get; }

    /// <summary><see cref="Instance"/>, boxed once for use as an ordering key.</summary>
    public object OrderingKey { get; }

    /// <summary>The cached result for a message that was sent only to this peer and was handled.</summary>
    public SendResult HandledResult { get; }

    /// <summary>Sends the best-effort messages to the other node. They do not use the lanes.</summary>
    public DatagramOutbox Datagrams { get; }

    /// <summary>The time of the last packet or call. Null while a call awaits its outcome or a transmission is in progress.</summary>
    public TimeSpan? IdleSince
    {
        get
        {
            lock (_gate)
            {
                return _calls.Count == 0 && _waiting.Count == 0 && !_isTransmitting ? _lastUsedAt : null;
            }
        }
    }

    /// <summary>The number of calls that wait for their outcome.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _calls.All.Sum(static call => call.Unanswered) + _waiting.Count;
            }
        }
    }

    public ValueTask<SendResult> SendAsync(
        in LaneMessage message, TimeSpan timeout, QueueFullMode whenFull, bool failsFast, CancellationToken cancellationToken)
    {
        LaneSend send;
        Changes changes = default;
        lock (_gate)
        {
            send = (cancellationToken.CanBeCanceled ? new LaneSend(this, isReusable: false) : RentSend()).Initialize(timeout, failsFast);
            Begin(send, message, whenFull, ref changes);
        }

        ApplyChanges(changes);
        return send.WaitAsync(cancellationToken);
    }

    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(in LaneMessage message, LaneRequest request, CancellationToken cancellationToken)
    {
        Changes changes = default;
        lock (_gate)
        {
            Begin(request, message, QueueFullMode.Fail, ref changes);
        }

        ApplyChanges(changes);
        return request.WaitAsync(this, cancellationToken);
    }

    /// <summary>Ends a call that its caller has cancelled.</summary>
    public void Cancel(PendingCall call, CancellationToken cancellationToken)
    {
        Changes changes = default;
        lock (_gate)
        {
            if (call.WaitingNode is null && (call.Number == 0 || !_calls.TryRemove(call.Number, out _)))
            {
                return;
            }

            call.CancelledBy = cancellationToken;
            if (call.WaitingNode is null && _out.Find(call.Number) is { } frame)
            {
                frame.Skip(call.Number);
            }

            if (call.Mode == MessageMode.Request && call.WaitingNode is null)
            {
                _out.Cancel(call.Number);
                changes.ShouldTransmit |= TryBeginTransmitting(_table.Now);
            }

            End(call, new Answer(SendOutcome.TimedOut), ref changes);
            StartWaiting(_table.Now, ref changes);
        }

        ApplyChanges(changes);
    }

    /// <summary>Returns a finished call object to the pool, so that another message can reuse it.</summary>
    public void Return(LaneSend send)
    {
        LaneSend? first;
        do
        {
            first = Volatile.Read(ref _sendPool);
            send.Next = first;
        }
        while (Interlocked.CompareExchange(ref _sendPool, send, first) != first);
    }

    /// <summary>Starts as many waiting calls as the limits allow.</summary>
    public void StartWaiting()
    {
        Changes changes = default;
        lock (_gate)
        {
            _isStarved = false;
            StartWaiting(_table.Now, ref changes);
        }

        ApplyChanges(changes);
    }

    /// <summary>Ends all calls, because the other node has left or was declared dead. If it is still running, later messages reach it on a new lane.</summary>
    public void Abandon()
    {
        Changes changes = default;
        lock (_gate)
        {
            EndAll(MemberLeftAnswer, ref changes);
            BeginLane();
            Volatile.Write(ref _sendPool, null);
        }

        ApplyChanges(changes);
    }

    /// <summary>Ends all calls, and accepts no more.</summary>
    public void Close(in Answer? reason = null)
    {
        Changes changes = default;
        lock (_gate)
        {
            _closeReason ??= reason ?? MemberLeftAnswer;
            EndAll(_closeReason.Value, ref changes);
            _out.Drop();
            _timer.Dispose();
        }

        ApplyChanges(changes);
    }

    // The members below, up to but not including ApplyChanges, are called with the lock held.

    /// <summary>Adds a call to the outgoing lane. If a limit is reached, queues or refuses the call instead.</summary>
    private void Begin(PendingCall call, in LaneMessage message, QueueFullMode whenFull, ref Changes changes)
    {
        if (_closeReason is { } closed)
        {
            changes.Add(call, closed);
            return;
        }

        var now = _table.Now;
        _lastUsedAt = now;
        call.Deadline = now + call.Timeout;
        var hasSlot = _waiting.Last is not { Value.HasSlot: false } && _table.TryAcquireSlot();
        if (hasSlot && (call.Mode == MessageMode.Request || (_waiting.Count == 0 && HasWindowSpace)))
        {
            Start(call, message, now);
            ShortenBackoff();
            changes.ShouldTransmit |= TryBeginTransmitting(now);
            changes.ShouldTransmitInline = _calls.Count <= 1;
            return;
        }

        if (!hasSlot && whenFull == QueueFullMode.Fail)
        {
            changes.Add(call, Answer.Refused(Refusal.TooManyPending));
            return;
        }

        call.WaitingNode = _waiting.AddLast(
            new WaitingCall(call, message.ToEncoded(_table.Clock.GetUtcNow()), whenFull == QueueFullMode.DropOldest) { HasSlot = hasSlot });
        ScheduleTimeout(call);
        if (!hasSlot)
        {
            DropOldest(ref changes);
            MarkStarved(ref changes);
        }
    }

    private bool HasWindowSpace => _sentMessages - _finishedMessages < (ulong)_window;

    private void Start(PendingCall call, in LaneMessage message, TimeSpan now)
    {
        call.Number = _out.Add(message, call.Mode, now, _table.Clock);
        _calls.Add(call);
        _sentMessages += call.Mode == MessageMode.Reliable ? 1UL : 0;
        if (!call.IsLibraryRequest)
        {
            _table.Counters.CountSent();
        }

        ScheduleTimeout(call);
    }

    private void StartWaiting(TimeSpan now, ref Changes changes)
    {
        while (_waiting.First is { Value: var first } && (first.HasSlot || _table.TryAcquireSlot()))
        {
            first.HasSlot = true;
            if (first.Call.Mode == MessageMode.Reliable && !HasWindowSpace)
            {
                return;
            }

            _waiting.RemoveFirst();
            first.Call.WaitingNode = null;
            Start(first.Call, first.Message, now);
            changes.ShouldTransmit |= TryBeginTransmitting(now);
        }

        if (_waiting.Count > 0)
        {
            MarkStarved(ref changes);
        }
    }

    /// <summary>Queues this peer in the <see cref="LaneTable"/>, which starts the peer's waiting calls when other calls free their slots.</summary>
    private void MarkStarved(ref Changes changes)
    {
        changes.IsStarved = true;
        if (!_isStarved)
        {
            _isStarved = true;
            _table.AddStarved(this);
        }
    }

    /// <summary>
    /// Drops the oldest message sent with <see cref="QueueFullMode.DropOldest"/>, if more than <see cref="MessagingOptions.SendQueue"/> such messages are
    /// waiting for a slot.
    /// </summary>
    private void DropOldest(ref Changes changes)
    {
        var droppable = _waiting.Where(static waiting => waiting is { MayBeDropped: true, HasSlot: false });
        if (_waiting.Count > _table.MaxDroppable && droppable.Count() > _table.MaxDroppable)
        {
            End(droppable.First().Call, Answer.Refused(Refusal.Dropped), ref changes);
        }
    }

    /// <summary>Ends a call that is still waiting to start, or that was already removed from <see cref="_calls"/>.</summary>
    private void End(PendingCall call, in Answer answer, ref Changes changes)
    {
        var hadSlot = true;
        if (call.WaitingNode is { } waiting)
        {
            hadSlot = waiting.Value.HasSlot;
            _waiting.Remove(waiting);
            call.WaitingNode = null;
        }

        changes.FreedSlots += hadSlot ? call.Unanswered : 0;
        changes.Add(call, answer);
    }

    private void EndAll(in Answer answer, ref Changes changes)
    {
        foreach (var call in _calls.Clear())
        {
            End(call, answer, ref changes);
        }

        while (_waiting.First is { } waiting)
        {
            End(waiting.Value.Call, answer, ref changes);
        }

        _handled.Clear();
    }

    /// <summary>Discards all outgoing frames, and starts a new lane.</summary>
    private void BeginLane()
    {
        _out.Drop();
        _out.Restart(_table.NextLane(), refused: 0);
        (_sentMessages, _finishedMessages, _requestAckAt) = (0, 0, TimeSpan.MaxValue);
    }

    private LaneSend RentSend()
    {
        // The lock allows only one thread to pop at a time. No other thread can pop the first item and push it back, so there is no ABA problem.
        while (Volatile.Read(ref _sendPool) is { } first)
        {
            if (Interlocked.CompareExchange(ref _sendPool, first.Next, first) == first)
            {
                return first;
            }
        }

        return new LaneSend(this, isReusable: true);
    }

    /// <summary>Performs the work that was collected under the lock. Called after the lock is released.</summary>
    private void ApplyChanges(in Changes changes)
    {
        if (changes.Ended is { } ended)
        {
            foreach (var (call, answer) in ended)
            {
                call.End(answer);
            }
        }

        if (changes.ShouldTransmit)
        {
            Transmit(defer: !changes.ShouldTransmitInline);
        }

        if (changes.FreedSlots > 0 || changes.IsStarved)
        {
            _table.ReleaseSlots(changes.FreedSlots);
        }
    }

    /// <summary>The work to do after the lock is released.</summary>
    private struct Changes
    {
        public List<(PendingCall Call, Answer Answer)>? Ended;
        public int FreedSlots;
        public bool ShouldTransmit;
        public bool ShouldTransmitInline;
        public bool IsStarved;

        public void Add(PendingCall call, in Answer answer) => (Ended ??= []).Add((call, answer));
    }
}
