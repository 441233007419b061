using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// Submits the changes and reads of one node, whether or not the node is a voter. A change keeps its identity across retries, so it is applied at most once.
/// It is sent to the presumed coordinator, and to the next voter if the coordinator does not answer. Pure (no I/O or clocks).
/// </summary>
/// <remarks>With <paramref name="own"/>, the node's acceptor, reads ask <see cref="Questions"/>, and the client keeps no value of its own.</remarks>
internal sealed class RegisterClient(NodeInstance self, ClientTiming timing, SeededRandom random, ClientOutbox outbox, Acceptor? own = null)
{
    /// <summary>
    /// The number of unanswered changes at which further ones wait in the backlog. It keeps the queues of the network, the coordinator and the disks short, so
    /// that an urgent change passes them quickly. It is enough to fill the rounds of a busy coordinator.
    /// </summary>
    public const int MaxInFlight = 256;

    /// <summary>The total size of the unanswered changes at which further ones wait, in bytes.</summary>
    public const int MaxInFlightBytes = 512 * 1024;

    /// <summary>
    /// How far the sequence numbers may run ahead of the oldest unanswered change. The rest of <see cref="Sessions.MaxOutstanding"/> is left for urgent
    /// changes.
    /// </summary>
    private const int MaxSequenceSpan = Sessions.MaxOutstanding * 3 / 4;

    /// <summary>
    /// The maximum number of redirects before the client pauses. It prevents a busy loop among nodes that redirect to each other, or that are all down.
    /// </summary>
    private const int MaxHops = 3;

    /// <summary>
    /// The deadline of a <see cref="Probe"/>, as a multiple of <see cref="ClientTiming.TimeoutMax"/>. It gives a takeover time to finish even on slow disks.
    /// </summary>
    private const int ProbeDeadlineFactor = 4;

    private readonly SortedDictionary<ulong, PendingChange> _pending = [];
    private readonly ClientReads _reads = new(self.Id, timing, outbox, own);
    private readonly ChangeBacklog _backlog = new();
    private readonly CoordinatorGuess _coordinator = new(timing);
    private int _pendingBytes;
    private ulong _sequence;

    public RegisterId Register { get; private set; }

    public Configuration? Configuration { get; private set; }

    /// <summary>The latest chosen value that this node knows.</summary>
    public RegisterValue? Known => _reads.Known.Value;

    /// <summary>The ballot in which <see cref="Known"/> was chosen.</summary>
    public Ballot KnownBallot => _reads.Known.Ballot;

    /// <inheritdoc cref="KnownValue.Height"/>
    public long KnownHeight => _reads.Known.Height;

    public int WaitingCount => _pending.Count + _backlog.Count + _reads.WaitingCount;

    public long NextDeadline
    {
        get
        {
            var next = Math.Min(_reads.NextDeadline, _backlog.NextDeadline);
            foreach (var pending in _pending.Values)
            {
                next = Math.Min(next, Math.Min(pending.Deadline, pending.RetryAt));
            }

            return next;
        }
    }

    private ulong FirstOutstanding => _pending.Count == 0 ? _sequence + 1 : _pending.Keys.First();

    private bool HasRoom => _pending.Count < MaxInFlight && _pendingBytes < MaxInFlightBytes && _sequence + 1 - FirstOutstanding < MaxSequenceSpan;

    /// <summary>Switches to an epoch (a list of voters), and resends all pending requests to its voters.</summary>
    public void Follow(long now, RegisterId register, Configuration configuration)
    {
        // Ignore old epochs. That includes epoch 0 (the bootstrap) once a register exists, because a register is never created twice.
        var isOld = Configuration is not null && (register.Id == Register.Id ? register.Epoch <= Register.Epoch : register.Epoch == 0 && Register.Epoch > 0);
        if (isOld)
        {
            return;
        }

        if (register.Id != Register.Id)
        {
            _reads.Serial.Set(now, Proposal.NoSerial); // the serials of unrelated registers cannot be compared
        }

        (Register, Configuration) = (register, configuration);
        _coordinator.Node = default;
        foreach (var pending in _pending.Values)
        {
            Send(now, pending, takeOver: false);
        }

        UpdateReads(now);
    }

    /// <summary>
    /// Switches to a later epoch that an answer names, but never to a different register. A late answer may come from a register that has been replaced, and
    /// only the engine decides which register to use.
    /// </summary>
    private void FollowEpoch(long now, RegisterId register, Configuration configuration)
    {
        if (Register.Epoch == 0 || register.Id == Register.Id)
        {
            Follow(now, register, configuration);
        }
    }

    /// <summary>Requests a change. While many changes are unanswered, it waits for its turn, unless it is urgent or empty.</summary>
    public void Change(long now, long ticket, ReadOnlyMemory<byte> body, long deadline, bool isUrgent = false)
    {
        if (isUrgent || body.IsEmpty || (_backlog.Count == 0 && HasRoom))
        {
            Begin(now, ticket, body, deadline, isUrgent: isUrgent);
        }
        else
        {
            _backlog.Add(new BackloggedChange(ticket, body, now, deadline));
        }
    }

    /// <summary>
    /// Asks the coordinator for an empty round, to find out whether it is still running. If it does not answer, another voter takes over. Does nothing if a
    /// request with this ticket is still pending, or if an answer arrived recently.
    /// </summary>
    public void Probe(long now, long ticket, NodeId coordinator)
    {
        if (_coordinator.MayProbe(now))
        {
            RequestRound(now, ticket, coordinator);
        }
    }

    /// <summary>Like <see cref="Probe"/>, but also if an answer arrived recently.</summary>
    public void RequestRound(long now, long ticket, NodeId coordinator)
    {
        if (_pending.Values.All(pending => pending.Ticket != ticket))
        {
            _coordinator.Node = coordinator;
            Begin(now, ticket, default, now + (ProbeDeadlineFactor * timing.TimeoutMax.Ticks), timing.ProbeTimeout);
        }
    }

    /// <summary>Reads the current value, which includes every change that was decided before this call. A question may get only its answer.</summary>
    public void Read(long now, long ticket, long deadline, IQuestion? question = null)
    {
        _reads.Add(ticket, deadline, question);
        UpdateReads(now);
    }

    /// <inheritdoc cref="KnownValue.Trim"/>
    public void TrimKnown(bool isStandby) => _reads.Known.Trim(Register, isStandby);

    /// <summary>Handles the answer of a node's proposer.</summary>
    public void OnAnswer(long now, NodeId from, ProposalAnswer answer)
    {
        if (answer.Id.Session != self || !_pending.TryGetValue(answer.Id.Sequence, out var pending))
        {
            return;
        }

        if (answer.Serial != Proposal.NoSerial)
        {
            _reads.Serial.Set(now, answer.Serial);
        }

        switch (answer.Verdict)
        {
            case Verdict.Decided:
                _coordinator.OnAnswer(now, from);
                CompleteWithAnswer(now, from, pending, ClientStatus.Done, answer);
                break;
            case Verdict.Stale:
                // The result has been discarded, so a retry cannot get it either. This happens only if two processes share one identity.
                CompleteWithAnswer(now, from, pending, ClientStatus.Unknown, answer);
                break;
            case Verdict.Forgotten:
                CompleteWithAnswer(now, from, pending, ClientStatus.Forgotten, answer);
                break;
            case Verdict.NeedsSerial when pending.After == Proposal.NoSerial:
                _coordinator.OnAnswer(now, from);
                Send(now, pending, takeOver: false);
                break;
            case var _ when from != pending.Target:
                break; // the change has since been sent to another node
            case Verdict.NotLeader when from == self.Id && answer.Leader.Id == pending.Silent && !pending.Silent.IsNone && pending.Hops++ < MaxHops:
                // The coordinator is running, but is probably cut off from this node. This node sees none of its ballots, and so cannot outbid it. Another
                // voter can, and may reach both.
                Send(now, pending, takeOver: true);
                break;
            case Verdict.NotLeader when !answer.Leader.Id.IsNone && answer.Leader.Id != from && pending.Hops++ < MaxHops:
                _coordinator.Node = answer.Leader.Id;
                Send(now, pending, takeOver: false);
                break;
            case Verdict.NotLeader or Verdict.NoRegister:
                _coordinator.Forget(from);
                Pause(now, pending, takeOverOnRetry: true); // there is no coordinator, so the next voter should take over
                break;
            case Verdict.Busy:
                Pause(now, pending, takeOverOnRetry: false);
                break;
        }

        SendBacklog(now);
    }

    /// <summary>Handles an acceptor's reply to a query.</summary>
    public void OnReply(long now, AcceptorReply reply)
    {
        if (reply is Moved moved && _reads.IsCurrentQuery(reply.Tag))
        {
            if (!Configuration!.HasVoterOn(reply.From.Node))
            {
                return; // not a reply to the current query
            }

            FollowEpoch(now, moved.Register, moved.Configuration);
            return;
        }

        if (_reads.OnReply(now, reply))
        {
            RequestConfirmation(now);
        }

        UpdateReads(now);
    }

    /// <summary>Handles a node that cannot be reached. Changes that were sent to that node are resent to the next voter.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        _coordinator.Forget(node);
        foreach (var pending in _pending.Values)
        {
            if (pending.Target == node && pending.Hops++ < MaxHops)
            {
                pending.Silent = node;
                Send(now, pending, takeOver: true);
            }
        }

        if (_reads.OnUnreachable(node))
        {
            RequestConfirmation(now);
        }

        UpdateReads(now);
    }

    /// <summary>Resends the changes that a replaced connection to a node may have lost. Their next retry could come after their deadline.</summary>
    public void OnConnectionReplaced(long now, NodeId node)
    {
        foreach (var pending in _pending.Values.Where(pending => pending.Target == node && !pending.IsPausing))
        {
            _coordinator.Node = node;
            Send(now, pending, takeOver: false);
        }
    }

    public void OnTick(long now)
    {
        foreach (var pending in _pending.Values.ToArray())
        {
            if (pending.Deadline <= now)
            {
                Complete(pending, pending.IsSent ? ClientStatus.Unknown : ClientStatus.NotSent);
            }
            else if (pending.RetryAt <= now)
            {
                Retry(now, pending);
            }
        }

        SendBacklog(now);
        _reads.Expire(now);
        if (_reads.IsContested(now))
        {
            RequestConfirmation(now);
        }

        UpdateReads(now);
    }

    /// <summary>Ends all waiting requests.</summary>
    public void Stop()
    {
        foreach (var pending in _pending.Values.ToArray())
        {
            Complete(pending, pending.IsSent ? ClientStatus.Abandoned : ClientStatus.Stopped);
        }

        while (_backlog.Count > 0)
        {
            outbox.Results.Add(new ClientResult(_backlog.TakeOldest().Ticket, ClientStatus.Stopped));
        }

        _reads.Stop();
    }

    /// <summary>Ends the waiting changes whose deadline has passed, and sends those for which there is room.</summary>
    private void SendBacklog(long now)
    {
        while (_backlog.NextDeadline <= now)
        {
            var late = _backlog.TakeNextDue();
            var wasBusy = _coordinator.AnsweredAt > late.RequestedAt + ((now - late.RequestedAt) / 2);
            outbox.Results.Add(new ClientResult(late.Ticket, ClientStatus.NotSent, WasBusy: wasBusy));
        }

        while (_backlog.Count > 0 && HasRoom)
        {
            var next = _backlog.TakeOldest();
            Begin(now, next.Ticket, next.Body, next.Deadline);
        }
    }

    private void UpdateReads(long now)
    {
        if (Configuration is not null)
        {
            _reads.Update(now, Register, Configuration);
        }
    }

    /// <summary>Requests an empty round after an inconclusive read, because only a round can settle whether a change in progress takes effect.</summary>
    private void RequestConfirmation(long now)
    {
        Begin(now, ticket: 0, default, _reads.LastDeadline);
        _reads.AwaitConfirmation();
    }

    private void Begin(long now, long ticket, ReadOnlyMemory<byte> body, long deadline, TimeSpan minTimeout = default, bool isUrgent = false)
    {
        var pending = new PendingChange(new ChangeId(self, ++_sequence), body, ticket, deadline)
        {
            BeganAt = now,
            IsUrgent = isUrgent,
            Questions = ticket == 0 ? _reads.CollectQuestions() : body.IsEmpty && own is not null ? Questions.None : null,
            AttemptTimeout = TimeSpan.FromTicks(Math.Max(_coordinator.InitialTimeout.Ticks, minTimeout.Ticks)),
        };
        _pending.Add(pending.Id.Sequence, pending);
        _pendingBytes += body.Length;
        Send(now, pending, takeOver: false);
    }

    private void CompleteWithAnswer(long now, NodeId from, PendingChange pending, ClientStatus status, ProposalAnswer answer)
    {
        _coordinator.OnCompleted(now - pending.BeganAt);
        Complete(pending, status, answer.Result);
        if (pending.Ticket == 0)
        {
            if (_reads.OnConfirmed(now, from, answer, Register) is { Configuration: { Epoch: > 0 } configuration } value)
            {
                FollowEpoch(now, value.GetRegisterId(default), configuration);
            }

            UpdateReads(now);
        }
        else
        {
            _reads.Learn(now, answer, Register);
        }
    }

    private void Complete(PendingChange pending, ClientStatus status, ReadOnlyMemory<byte> result = default)
    {
        _pending.Remove(pending.Id.Sequence);
        _pendingBytes -= pending.Body.Length;
        if (pending.Ticket != 0)
        {
            outbox.Results.Add(new ClientResult(pending.Ticket, status, result, WasBusy: pending is { IsPausing: true, TakeOverOnRetry: false }));
        }
    }

    /// <summary>Resends a change after its timeout has expired, or after a pause.</summary>
    private void Retry(long now, PendingChange pending)
    {
        pending.Hops = 0;
        var isSlow = !pending.IsPausing && _coordinator.IsOnlySlow(now, pending, _pending.Count, Configuration);
        if (isSlow && pending.IsUrgent)
        {
            Send(now, pending, takeOver: false);
            pending.RetryAt = _coordinator.AnsweredAt + pending.AttemptTimeout.Ticks; // without a longer timeout, because a lease is running out
            return;
        }

        if (!pending.IsPausing)
        {
            pending.AttemptTimeout = TimeSpan.FromTicks(Math.Min(pending.AttemptTimeout.Ticks * 2, timing.TimeoutMax.Ticks));
        }

        if (!pending.IsPausing && !isSlow)
        {
            _coordinator.Forget(pending.Target);
            pending.Silent = pending.Target == self.Id ? pending.Silent : pending.Target;
        }

        Send(now, pending, pending.TakeOverOnRetry && !isSlow);
    }

    private void Pause(long now, PendingChange pending, bool takeOverOnRetry)
    {
        pending.IsPausing = true;
        pending.TakeOverOnRetry = takeOverOnRetry;
        pending.RetryAt = now + timing.BusyDelay.Ticks + random.NextTicks(timing.BusyDelay.Ticks);
    }

    private void Send(long now, PendingChange pending, bool takeOver)
    {
        if (Configuration is null || pending.Deadline <= now)
        {
            pending.RetryAt = pending.Deadline; // no voter is known yet, or the deadline has passed; Follow sends the change once there are voters
            return;
        }

        pending.Target = _coordinator.ChooseTarget(Configuration, pending.Target, takeOver);
        (pending.IsSent, pending.SentAt) = (true, now);
        pending.IsPausing = false;
        pending.TakeOverOnRetry = true;
        pending.RetryAt = now + pending.AttemptTimeout.Ticks + random.NextTicks(pending.AttemptTimeout.Ticks / 2);
        pending.After = pending.After == Proposal.NoSerial ? _reads.Serial.Get(now) : pending.After;
        var change = new Change(pending.Id, FirstOutstanding, pending.Body);
        var remaining = TimeSpan.FromTicks(pending.Deadline - now);
        var registerId = Register.Epoch > 0 ? Register.Id : Guid.Empty;
        var proposal = new Proposal(change, remaining, takeOver, Known?.Position ?? Position.None, registerId, pending.After, pending.Questions);
        outbox.Proposals.Add((pending.Target, proposal));
    }
}
