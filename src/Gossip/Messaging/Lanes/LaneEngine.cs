using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>One transmission on a lane. Its bytes are valid until the host calls <see cref="LaneFrame.EndSending"/> or takes another packet.</summary>
internal readonly record struct LanePacket(ReadOnlyMemory<byte> Bytes, LaneFrame? Frame, ulong Stamp);

/// <summary>
/// The protocol of reliable messaging with one generation of another node, as a state machine: a lane in each direction, and the pending calls. A lane is an
/// ordered, acknowledged sequence of frames. A call is a message or request that awaits its outcome.
/// </summary>
/// <remarks>
/// The engine has no lock, timer, task or clock. Time is a parameter. After each input, its host does what the <see cref="Outbox"/> asks. Not thread-safe.
/// </remarks>
internal sealed class LaneEngine
{
    /// <summary>
    /// The number of consecutive failed transmissions after which unacknowledged answers are dropped. That many failures take about a minute.
    /// </summary>
    private const int MaxFailures = 32;

    private readonly LaneContext _context;
    private readonly NodeInstance _target;
    private readonly OutgoingLane _out;
    private readonly IncomingLane _in;
    private readonly SendWindow _window = new();
    private readonly LaneBackoff _backoff;
    private readonly AckRequests _ackRequests;
    private readonly StallDetector _stall;
    private readonly byte[] _headers = new byte[LaneFrame.HeaderRoom];
    private Answer? _closeReason;
    private long _lastUsedAt;
    private bool _isTransmitting; // the host was asked to send, and has not finished

    public LaneEngine(LaneContext context, NodeInstance target)
    {
        _context = context;
        _target = target;
        _out = new OutgoingLane(context.NextLane()) { OnAnswersCounted = context.TakeReplyBytes };
        _in = new IncomingLane(Outbox);
        _backoff = new LaneBackoff(Outbox);
        _ackRequests = new AckRequests(Outbox);
        _stall = new StallDetector(Outbox);
        Calls = new LaneCalls(context, target, _out, _window, Outbox, _stall);
        Answers = new AnswerBatch(_out, Outbox, context);
    }

    public LaneOutbox Outbox { get; } = new();

    public LaneCalls Calls { get; }

    public AnswerBatch Answers { get; }

    /// <summary>The time of the last packet or call. Null while a call awaits its outcome or a transmission is in progress.</summary>
    public long? IdleSince => Calls.IsEmpty && !_isTransmitting ? _lastUsedAt : null;

    /// <inheritdoc cref="LaneCalls.HasRoomToPost"/>
    public bool HasRoomToPost => !IsClosed && Calls.HasRoomToPost;

    /// <inheritdoc cref="SendWindow.IsLifted"/>
    public bool LetsMessagesWait => _window.IsLifted;

    /// <inheritdoc cref="OutgoingLane.HasBacklog"/>
    public bool HasBacklog => _out.HasBacklog;

    /// <inheritdoc cref="OutgoingLane.UnsentCalls"/>
    public int UnsentCalls => _out.UnsentCalls;

    /// <summary>Whether the other node has not acknowledged any further packet for a while. Can be read without the host's lock.</summary>
    public bool IsStalled => _stall.IsStalled;

    /// <inheritdoc cref="StallDetector.StalledSeconds"/>
    public int StalledSeconds => _stall.StalledSeconds;

    /// <summary>Whether the latest transmission failed. Can be read without the host's lock.</summary>
    public bool HasFailures => _backoff.Failures > 0;

    private bool IsClosed => _closeReason is not null;

    /// <summary>Whether the other node owes an acknowledgement, or room in its window.</summary>
    private bool AwaitsAcknowledgement => _out.HasFramesInFlight || !_window.HasSpace;

    private LaneUrgency UrgencyOfCalls => Calls.HasSeveralStarted ? LaneUrgency.Deferred : LaneUrgency.Inline;

    // Calls of this node.

    /// <summary>Begins a call. It always gets an outcome, even if it cannot start.</summary>
    public void Begin(PendingCall call, in LaneMessage message, QueueFullMode whenFull, LaneTime time)
    {
        _lastUsedAt = time.Now;
        if (IsClosed)
        {
            Outbox.Notify(call, _closeReason!.Value);
        }
        else if (Calls.Begin(call, message, whenFull, time))
        {
            _backoff.OnNewMessage();
            RequestTransmission(UrgencyOfCalls, time.Now);
        }
    }

    /// <inheritdoc cref="LaneCalls.TryPost"/>
    public bool TryPost(in LaneMessage message, TimeSpan timeout, LaneTime time)
    {
        if (IsClosed || !Calls.TryPost(message, timeout, time))
        {
            return false;
        }

        _lastUsedAt = time.Now;
        _backoff.OnNewMessage();
        RequestTransmission(LaneUrgency.Deferred, time.Now); // so that the next messages can share the frame
        return true;
    }

    public void Cancel(PendingCall call, LaneTime time, CancellationToken cancellationToken)
    {
        if (Calls.Cancel(call, time, cancellationToken))
        {
            RequestTransmission(LaneUrgency.Deferred, time.Now);
        }
    }

    /// <summary>Starts as many waiting calls as the limits allow.</summary>
    public void StartWaiting(LaneTime time)
    {
        if (Calls.StartWaiting(time))
        {
            RequestTransmission(LaneUrgency.Deferred, time.Now);
        }
    }

    /// <summary>Ends all calls, because the other node has left or was declared dead. If it is still running, later messages reach it on a new lane.</summary>
    public void Abandon()
    {
        EndAll(Answer.MemberLeft);
        BeginLane();
    }

    /// <summary>
    /// Ends all calls, because the other node has restarted, and has refused a packet for its previous generation. A call counts as refused only if the
    /// previous generation certainly did not handle it.
    /// </summary>
    public void OnRestarted(in LaneHeader refusal)
    {
        Calls.OnRefused(refusal.AckedLane == _out.Id ? refusal.Acked : 0, Answer.Refused(Refusal.WrongGeneration));
        Abandon();
    }

    /// <summary>Ends all calls, and accepts no more.</summary>
    public void Close(in Answer reason)
    {
        EndAll(_closeReason ??= reason);
        _out.Drop();
    }

    /// <summary>Closes an engine that has been idle since a time, and returns the numbers for its successor. Otherwise returns null.</summary>
    public LaneNumbers? TryRetire(long idleSince)
    {
        if (IdleSince is not { } since || since > idleSince)
        {
            return null;
        }

        Close(Answer.MemberLeft);
        return new LaneNumbers(_in.Numbers, _out.LastCall);
    }

    /// <summary>Continues where a retired engine has stopped. Called before any other input.</summary>
    public void Resume(LaneNumbers numbers)
    {
        _in.Resume(numbers.Incoming);
        _out.Resume(numbers.LastCall);
    }

    // Packets of the other node, and the answers to its messages.

    /// <summary>
    /// Handles the header of a packet that has <paramref name="size"/> more bytes. Returns true when the host must handle those bytes, because they are the
    /// next frame. In any case, the host then calls <see cref="OnPacketRead"/>.
    /// </summary>
    public bool OnHeader(in LaneHeader header, int size, long now)
    {
        if (IsClosed || header.RefusesTarget)
        {
            return false;
        }

        _lastUsedAt = now;
        _window.IsLifted = header.LetsMessagesWait && _context.Limits.LetsMessagesWait;
        _ackRequests.OnArrival();
        _backoff.OnArrival();
        if (header.AckedLane == _out.Id)
        {
            OnAcknowledged(header, now);
        }

        var arrival = _in.Accept(header, size, now);
        if (arrival == LaneArrival.Duplicate)
        {
            _context.Counters.Duplicates.Add();
        }

        return arrival == LaneArrival.Next;
    }

    /// <summary>Finishes a packet. <paramref name="skipped"/> is the number of its messages that get no answer.</summary>
    public void OnPacketRead(ulong skipped, LaneTime time)
    {
        _in.Finish(skipped);
        Calls.StartWaiting(time);
        Answers.End();
        RequestTransmission(UrgencyOfCalls, time.Now);
    }

    /// <inheritdoc cref="AnswerPath.AddHandled"/>
    public void AddHandled(ulong sequence)
    {
        _in.Finish(1);
        Answers.AddHandled(sequence);
    }

    /// <inheritdoc cref="AnswerBatch.TryAdd"/>
    public bool AddAnswer(MessageMode mode, ulong sequence, in Answer answer)
    {
        _in.Finish(mode == MessageMode.Reliable ? 1UL : 0);
        return IsClosed || Answers.TryAdd(mode, sequence, answer);
    }

    /// <summary>Sends the recorded answers. With <paramref name="mayDefer"/>, they may wait briefly for more.</summary>
    public void SendAnswers(bool mayDefer, long now)
    {
        if (Answers.TryEnd(mayDefer, now))
        {
            RequestTransmission(LaneUrgency.Inline, now); // waking another thread costs more than the write
        }
    }

    /// <inheritdoc cref="AnswerPath.SendSoon"/>
    public void SendAnswersSoon(long now)
    {
        Answers.End();
        RequestTransmission(LaneUrgency.Deferred, now);
    }

    /// <summary>Resends the answers that the other node has not acknowledged, because this node is stopping.</summary>
    public void ResendAnswers(long now)
    {
        if (_out.HasFramesInFlight && _out.HasAnswers)
        {
            _out.Rewind();
        }

        RequestTransmission(LaneUrgency.Complete, now);
    }

    // The network and the timer.

    /// <summary>Takes the next packet to send. If it has a frame, call <see cref="LaneFrame.EndSending"/> afterwards.</summary>
    public bool TryTakePacket(in PacketHeader header, long now, out LanePacket packet)
    {
        packet = default;
        if (IsClosed)
        {
            return false;
        }

        Answers.Flush();
        var frame = now >= _backoff.ResumeAt ? _out.Next() : null;
        if (frame is null && !_in.MustAcknowledge && !_ackRequests.MustAsk)
        {
            return false;
        }

        var stamp = frame?.Stamp ?? _out.NextStamp();
        var headers = WriteHeaders(_headers, header, frame, stamp, _ackRequests.MustAsk);
        packet = new LanePacket(frame?.Pack(headers.Span) ?? headers, frame, stamp);
        if (frame?.Attempts > 1)
        {
            _context.Counters.Retries.Add();
        }

        if (frame is not null || _ackRequests.MustAsk)
        {
            _stall.OnSent(stamp, now);
        }

        _in.OnAcknowledgementSent();
        _ackRequests.OnPacketSent(frame is not null, now);
        return true;
    }

    /// <summary>Writes a probe. It has no frame and no stamp (transmission number), so it may fail, or overtake frames, without any effect.</summary>
    public byte[] WriteProbe(in PacketHeader header, PathProbe probe, bool isAckRequested) =>
        WriteHeaders(new byte[LaneFrame.HeaderRoom], header, frame: null, stamp: 0, isAckRequested, probe).ToArray();

    /// <summary>Returns true when the host must take more packets. Otherwise the engine asks again when it has some.</summary>
    public bool EndTransmission(long now) => _isTransmitting = HasWork(now);

    /// <summary>Handles a packet that did not reach the network. Returns false when that failure was already known from another packet.</summary>
    public bool OnFailure(ulong stamp, long now)
    {
        var isNew = !IsClosed && _out.OnFailure(stamp);
        if (isNew)
        {
            _backoff.OnFailure(now);
            if (_backoff.Failures >= MaxFailures && Calls.IsEmpty)
            {
                BeginLane(); // only answers are left, and the other node stays unreachable
            }
        }

        if (_backoff.Failures >= RetrySchedule.FailFastAttempts)
        {
            Calls.FailFast(_backoff.Failures);
        }

        return isNew;
    }

    /// <summary>Handles the loss of the connection, on which packets in flight may have been lost.</summary>
    public void OnDisconnected(long now)
    {
        _ackRequests.MustAsk = _out.HasFramesInFlight;
        RequestTransmission(LaneUrgency.Deferred, now);
    }

    /// <summary>Handles the move to a path that works. The answer to a request for an acknowledgement shows which frames the former path has lost.</summary>
    public void OnPathChanged(long now)
    {
        _stall.Restart(now);
        _backoff.OnArrival();
        _ackRequests.OnArrival();
        _ackRequests.MustAsk = true;
        RequestTransmission(LaneUrgency.Inline, now);
    }

    /// <summary>Runs the due deadlines and delays. Returns true when the other node is silent, so that the host should try another connection.</summary>
    public bool OnTimer(LaneTime time)
    {
        Outbox.WakeAt = long.MaxValue;
        if (IsClosed)
        {
            return false;
        }

        var now = time.Now;
        if (now >= Calls.EarliestDeadline)
        {
            Calls.Expire(now, HasFailures);
        }

        _in.OnTimer(now);
        Answers.OnTimer(now);
        var isAwaited = !Calls.IsEmpty || _out.HasAnswers;
        _stall.OnTimer(now, isAwaited);
        if (!isAwaited)
        {
            _out.Clear(); // no sender waits for the remaining messages
            if (_window.HasSpace)
            {
                _ackRequests.Stop();
            }
        }

        var isSilent = now >= _ackRequests.AskAt && RequestAcknowledgement(now);
        Calls.StartWaiting(time);
        RequestTransmission(LaneUrgency.Inline, now);
        Outbox.WakeBy(Calls.EarliestDeadline);
        Outbox.WakeBy(_in.AcknowledgeAt);
        Outbox.WakeBy(Answers.WakeAt);
        Outbox.WakeBy(_ackRequests.AskAt);
        Outbox.WakeBy(_out.HasUnsent && _backoff.ResumeAt > now ? _backoff.ResumeAt : long.MaxValue);
        return isSilent;
    }

    private bool RequestAcknowledgement(long now)
    {
        if (!AwaitsAcknowledgement)
        {
            _ackRequests.Stop();
            return false;
        }

        _context.Counters.Retries.Add();
        return _ackRequests.Ask(now);
    }

    private void OnAcknowledged(in LaneHeader header, long now)
    {
        if (header.IsRefusal)
        {
            Calls.OnRefused(header.Acked, ifUnhandled: null);
            _window.Restart(_out.Restart(_context.NextLane(), header.Acked));
            return;
        }

        if (_out.OnAcknowledged(header.Acked, header.HighestStamp, out var isFrameLost))
        {
            _backoff.OnProgress();
        }
        else if (isFrameLost)
        {
            _backoff.OnLoss(now);
        }

        _window.OnAcknowledged(header);
        _stall.OnAcknowledged(header.HighestStamp, now);
        _ackRequests.Stop();
        if (AwaitsAcknowledgement)
        {
            _ackRequests.Restart(now);
        }
    }

    private void EndAll(in Answer answer)
    {
        Calls.EndAll(answer);
        Answers.DropReceipts();
    }

    /// <summary>Discards all outgoing frames, and starts a new lane.</summary>
    private void BeginLane()
    {
        _out.Drop();
        _window.Restart(_out.Restart(_context.NextLane(), refused: 0));
        _ackRequests.Stop();
    }

    private bool HasWork(long now)
    {
        if (IsClosed)
        {
            return false;
        }

        var hasControlWork = _in.MustAcknowledge || _ackRequests.MustAsk || Answers.HasDueReceipts;
        return hasControlWork || (now >= _backoff.ResumeAt && _out.HasNext);
    }

    /// <summary>Asks the host to send, unless it is already doing so or there is nothing to send.</summary>
    private void RequestTransmission(LaneUrgency urgency, long now)
    {
        if (!_isTransmitting && HasWork(now))
        {
            _isTransmitting = true;
            Outbox.Effects.Transmit = urgency;
        }
    }

    private ReadOnlyMemory<byte> WriteHeaders(
        byte[] buffer, in PacketHeader header, LaneFrame? frame, ulong stamp, bool isAckRequested, PathProbe probe = PathProbe.None)
    {
        header.Write(buffer);
        var writer = new WireWriter(buffer.AsSpan(PacketHeader.Size));
        var lane = _in.Acknowledgement with
        {
            Target = _target,
            Lane = _out.Id,
            Number = frame?.Number ?? 0,
            Stamp = stamp,
            FirstCall = frame?.FirstCall ?? 0,
            Created = frame?.Created ?? 0,
            Skipped = frame?.Skipped ?? 0,
            IsEstablished = _out.IsEstablished,
            IsAckRequested = isAckRequested,
            Probe = probe,
            ReadsBundles = _context.AsksForBundles,
            LetsMessagesWait = _context.Limits.LetsMessagesWait,
            Window = _context.Limits.Window > SendWindow.MinSize ? _context.Limits.Window : 0,
        };
        lane.Write(ref writer);
        return buffer.AsMemory(0, PacketHeader.Size + writer.Position);
    }
}
