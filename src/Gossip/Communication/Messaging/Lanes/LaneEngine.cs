using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The protocol of reliable messaging with one generation of another node, as a state machine: a lane in each direction, and the pending calls. A lane is an
/// ordered, acknowledged sequence of frames. A call is a message or request that awaits its outcome.
/// </summary>
/// <remarks>
/// The engine has no lock, timer, task or clock. Time is a parameter. After each input, its host does what the <see cref="Outbox"/> asks. Not thread-safe.
/// </remarks>
internal sealed class LaneEngine
{
    private readonly LaneContext _context;
    private readonly OutgoingLane _out;
    private readonly IncomingLane _in;
    private readonly SendWindow _window = new();
    private readonly LaneBackoff _backoff;
    private readonly AckRequests _ackRequests;
    private readonly StallDetector _stall;
    private readonly LaneDelivery _delivery;
    private Answer? _closeReason;
    private Instant _lastUsedAt;

    public LaneEngine(LaneContext context, NodeInstance target)
    {
        _context = context;
        _out = new OutgoingLane(context.NextLane()) { OnAnswersCounted = context.TakeReplyBytes };
        _in = new IncomingLane(Outbox);
        _backoff = new LaneBackoff(Outbox);
        _ackRequests = new AckRequests(Outbox);
        _stall = new StallDetector(Outbox);
        Calls = new LaneCalls(context, target, _out, _window, Outbox, _stall);
        Answers = new AnswerBatch(_out, Outbox, context);
        Transmitter = new LaneTransmitter(context, target, _out, _in, Answers, _backoff, _ackRequests, _stall, Outbox);
        _delivery = new LaneDelivery(context, _out, Calls, _window, _backoff, _ackRequests, _stall);
    }

    public LaneOutbox Outbox { get; } = new();

    public LaneCalls Calls { get; }

    public AnswerBatch Answers { get; }

    public LaneTransmitter Transmitter { get; }

    /// <summary>The time of the last packet or call. Null while a call awaits its outcome or a transmission is in progress.</summary>
    public Instant? IdleSince => Calls.IsEmpty && !Transmitter.IsTransmitting ? _lastUsedAt : null;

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
            Transmitter.Request(UrgencyOfCalls, time.Now);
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
        Transmitter.Request(LaneUrgency.Deferred, time.Now); // so that the next messages can share the frame
        return true;
    }

    public void Cancel(PendingCall call, LaneTime time, CancellationToken cancellationToken)
    {
        if (Calls.Cancel(call, time, cancellationToken))
        {
            Transmitter.Request(LaneUrgency.Deferred, time.Now);
        }
    }

    /// <summary>Starts as many waiting calls as the limits allow.</summary>
    public void StartWaiting(LaneTime time)
    {
        if (Calls.StartWaiting(time))
        {
            Transmitter.Request(LaneUrgency.Deferred, time.Now);
        }
    }

    /// <summary>Ends all calls, because the other node has left or was declared dead. If it is still running, later messages reach it on a new lane.</summary>
    public void Abandon()
    {
        EndAll(Answer.MemberLeft);
        _delivery.BeginLane();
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
        _closeReason ??= reason;
        Transmitter.Close();
        EndAll(_closeReason.Value);
        _out.Drop();
    }

    /// <summary>Closes an engine that has been idle since a time, and returns the numbers for its successor. Otherwise returns null.</summary>
    public LaneSequenceNumbers? TryRetire(Instant idleSince)
    {
        if (IdleSince is not { } since || since > idleSince)
        {
            return null;
        }

        Close(Answer.MemberLeft);
        return new LaneSequenceNumbers(_in.Numbers, _out.LastCall);
    }

    /// <summary>Continues where a retired engine has stopped. Called before any other input.</summary>
    public void Resume(LaneSequenceNumbers numbers)
    {
        _in.Resume(numbers.Incoming);
        _out.Resume(numbers.LastCall);
    }

    // Packets of the other node, and the answers to its messages.

    /// <summary>
    /// Handles the header of a packet that has <paramref name="size"/> more bytes. Returns true when the host must handle those bytes, because they are the
    /// next frame. In any case, the host then calls <see cref="OnPacketRead"/>.
    /// </summary>
    public bool OnHeader(in LaneHeader header, int size, Instant now)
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
            _delivery.OnAcknowledged(header, now);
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
        Transmitter.Request(UrgencyOfCalls, time.Now);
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
    public void SendAnswers(bool mayDefer, Instant now)
    {
        if (Answers.TryEnd(mayDefer, now))
        {
            Transmitter.Request(LaneUrgency.Inline, now); // waking another thread costs more than the write
        }
    }

    /// <inheritdoc cref="AnswerPath.SendSoon"/>
    public void SendAnswersSoon(Instant now)
    {
        Answers.End();
        Transmitter.Request(LaneUrgency.Deferred, now);
    }

    /// <summary>Resends the answers that the other node has not acknowledged, because this node is stopping.</summary>
    public void ResendAnswers(Instant now)
    {
        if (_out.HasFramesInFlight && _out.HasAnswers)
        {
            _out.Rewind();
        }

        Transmitter.Request(LaneUrgency.Complete, now);
    }

    // The network and the timer.

    /// <inheritdoc cref="LaneDelivery.OnFailure"/>
    public bool OnFailure(ulong stamp, Instant now) => _delivery.OnFailure(stamp, IsClosed, now);

    /// <summary>Handles the loss of the connection, on which packets in flight may have been lost.</summary>
    public void OnDisconnected(Instant now)
    {
        _ackRequests.MustAsk = _out.HasFramesInFlight;
        Transmitter.Request(LaneUrgency.Deferred, now);
    }

    /// <summary>Handles the move to a path that works. The answer to a request for an acknowledgement shows which frames the former path has lost.</summary>
    public void OnPathChanged(Instant now)
    {
        _stall.Restart(now);
        _backoff.OnArrival();
        _ackRequests.OnArrival();
        _ackRequests.MustAsk = true;
        Transmitter.Request(LaneUrgency.Inline, now);
    }

    /// <summary>Runs the due deadlines and delays. Returns true when the other node is silent, so that the host should try another connection.</summary>
    public bool OnTimer(LaneTime time)
    {
        Outbox.WakeAt = Instant.Never;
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

        var isSilent = now >= _ackRequests.AskAt && _delivery.RequestAcknowledgement(now);
        Calls.StartWaiting(time);
        Transmitter.Request(LaneUrgency.Inline, now);
        Outbox.WakeBy(Calls.EarliestDeadline);
        Outbox.WakeBy(_in.AcknowledgeAt);
        Outbox.WakeBy(Answers.WakeAt);
        Outbox.WakeBy(_ackRequests.AskAt);
        Outbox.WakeBy(_out.HasUnsent && _backoff.ResumeAt > now ? _backoff.ResumeAt : Instant.Never);
        return isSilent;
    }

    private void EndAll(in Answer answer)
    {
        Calls.EndAll(answer);
        Answers.DropReceipts();
    }
}
