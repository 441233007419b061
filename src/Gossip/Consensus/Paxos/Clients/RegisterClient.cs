using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Submits the changes and reads of one node, whether or not the node is a voter. A change keeps its identity across retries, so it is applied at most once.
/// It is sent to the presumed coordinator, and <see cref="TakeoverPolicy"/> handles it while no answer comes. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The lock store passes the node's acceptor, because its value is too large to keep on every node. A voter then reads from that
/// acceptor, and other nodes send <see cref="ReadQueries"/>.
/// </remarks>
internal sealed class RegisterClient
{
    /// <summary>
    /// The deadline of a <see cref="Probe"/>, as a multiple of <see cref="ClientTiming.TimeoutMax"/>. It gives a takeover time to finish even on slow disks.
    /// </summary>
    private const int ProbeDeadlineFactor = 4;

    private readonly ClientTiming _timing;
    private readonly ClientOutbox _outbox;
    private readonly bool _asksQuestions;
    private readonly ClientEpoch _epoch = new();
    private readonly ChangeBacklog _backlog = new();
    private readonly PendingChanges _pending;
    private readonly ClientReads _reads;
    private readonly CoordinatorTracker _coordinator;
    private readonly ChangeSender _sender;
    private readonly TakeoverPolicy _takeovers;

    public RegisterClient(
        NodeInstance self, ClientTiming timing, SeededRandom random, ClientOutbox outbox, Acceptor? own = null, IClientNetwork? network = null)
    {
        _timing = timing;
        _outbox = outbox;
        _asksQuestions = own is not null;
        _pending = new PendingChanges(self, timing.MaxBypassedBytes);
        _reads = new ClientReads(self.Id, timing, outbox, own, network);
        _coordinator = new CoordinatorTracker(timing, network);
        _sender = new ChangeSender(_epoch, _pending, _coordinator, _reads, timing, random, outbox, network);
        var poll = new VoterPoll(timing, outbox, network);
        _takeovers = new TakeoverPolicy(self.Id, _epoch, _pending, _coordinator, _sender, poll, timing);
    }

    public RegisterId Register => _epoch.Register;

    public Configuration? Configuration => _epoch.Configuration;

    /// <summary>The latest chosen value that this node knows.</summary>
    public RegisterValue? Known => _reads.Known.Value;

    /// <summary>The ballot in which <see cref="Known"/> was chosen.</summary>
    public Ballot KnownBallot => _reads.Known.Ballot;

    /// <inheritdoc cref="CachedValue.Height"/>
    public long KnownHeight => _reads.Known.Height;

    public int WaitingCount => _pending.Count + _backlog.Count + _reads.WaitingCount;

    public Instant NextDeadline =>
        Instant.Min(Instant.Min(_pending.NextDeadline, _takeovers.NextDeadline), Instant.Min(_reads.NextDeadline, _backlog.NextDeadline));

    /// <summary>Switches to an epoch (a list of voters), and resends all pending requests to its voters.</summary>
    public void Follow(Instant now, RegisterId register, Configuration configuration)
    {
        var isOtherRegister = register.Id != Register.Id;
        if (!_epoch.TryEnter(register, configuration))
        {
            return;
        }

        if (isOtherRegister)
        {
            _reads.Serial.Set(now, Proposal.NoSerial); // the serials of unrelated registers cannot be compared
        }

        _coordinator.OnEpochChanged(configuration);
        foreach (var pending in _pending.All)
        {
            pending.ClearOverdue();
            _sender.Send(now, pending);
        }

        UpdateReads(now);
    }

    /// <summary>Requests a change. While many changes are unanswered, it waits in the backlog, unless it is urgent or empty.</summary>
    public void Change(Instant now, Ticket ticket, ReadOnlyMemory<byte> body, Instant deadline, bool isUrgent = false)
    {
        var skipsBacklog = isUrgent || body.IsEmpty;
        if (skipsBacklog || (_backlog.Count == 0 && _pending.HasCapacity))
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
    public void Probe(Instant now, Ticket ticket, NodeId coordinator)
    {
        if (_coordinator.MayProbe(now))
        {
            RequestRound(now, ticket, coordinator);
        }
    }

    /// <summary>Like <see cref="Probe"/>, but also if an answer arrived recently.</summary>
    public void RequestRound(Instant now, Ticket ticket, NodeId coordinator)
    {
        if (_pending.All.All(pending => pending.Ticket != ticket))
        {
            _coordinator.Node = coordinator;
            Begin(now, ticket, default, now + (ProbeDeadlineFactor * _timing.TimeoutMax));
        }
    }

    /// <summary>Asks a voter to replace a coordinator that still answers.</summary>
    public void RequestTakeover(Instant now, Ticket ticket, NodeId voter)
    {
        var pending = Add(now, ticket, default, now + (ProbeDeadlineFactor * _timing.TimeoutMax), isUrgent: false);
        _sender.SendTo(now, pending, voter, takeOver: true);
    }

    /// <summary>
    /// Reads the current value, which includes every change that was decided before this call. A read with a question may get an answer instead of the value.
    /// </summary>
    public void Read(Instant now, Ticket ticket, Instant deadline, IReadQuery? question = null)
    {
        _reads.Add(ticket, deadline, question);
        UpdateReads(now);
    }

    /// <inheritdoc cref="CachedValue.Trim"/>
    public void TrimKnown(bool isStandby) => _reads.Known.Trim(Register, isStandby);

    /// <summary>Handles the answer of a node's proposer.</summary>
    public void OnAnswer(Instant now, NodeId from, ProposalAnswer answer)
    {
        _coordinator.OnReachable(from);
        if (_pending.Find(answer.Id) is not { } pending)
        {
            return;
        }

        pending.RemoveCopies(from);
        if (answer.Serial != Proposal.NoSerial)
        {
            _reads.Serial.Set(now, answer.Serial);
        }

        switch (answer.Status)
        {
            case ProposalStatus.Decided:
                pending.ClearOverdue();
                _takeovers.OnDecided(now, from);
                CompleteWithAnswer(now, from, pending, ClientStatus.Done, answer);
                break;
            case ProposalStatus.Stale:
                // The result has been discarded, so a retry cannot get it either. This happens only if two processes share one identity.
                CompleteWithAnswer(now, from, pending, ClientStatus.Unknown, answer);
                break;
            case ProposalStatus.Forgotten:
                CompleteWithAnswer(now, from, pending, ClientStatus.Forgotten, answer);
                break;
            case ProposalStatus.NeedsSerial when pending.After == Proposal.NoSerial:
                pending.ClearOverdue();
                _takeovers.OnDecided(now, from);
                _sender.Send(now, pending);
                break;
            case ProposalStatus.NotLeader:
                _takeovers.OnNotLeader(now, from, pending, answer.Leader.Id);
                break;
            case var _ when from != pending.Target:
                break; // the change has since been sent to another node
            case ProposalStatus.NoRegister:
                _sender.Pause(now, pending, takeOverOnRetry: true);
                break;
            case ProposalStatus.Busy:
                pending.ClearOverdue();
                _sender.Pause(now, pending, takeOverOnRetry: false);
                break;
        }

        SendBacklog(now);
    }

    /// <summary>Handles an acceptor's reply to a query.</summary>
    public void OnReply(Instant now, AcceptorReply reply)
    {
        _coordinator.OnReachable(reply.From.Node);
        if (reply is EpochEndedReply moved && _reads.IsCurrentQuery(reply.Tag))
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

    /// <summary>Lists the nodes whose answers have been awaited since a time, or longer.</summary>
    public IEnumerable<NodeId> FindAwaitedNodes(Instant since) => _pending.All
        .Where(pending => pending is { IsSent: true, IsPausing: false } && pending.SentAt <= since)
        .Select(static pending => pending.Target)
        .Concat(_reads.FindAwaitedNodes(since));

    /// <summary>Whether a node's answer is overdue, while <see cref="TakeoverPolicy"/> still waits before it replaces that node.</summary>
    public bool IsPatientWith(NodeId node) => _pending.All.Any(pending => pending.IsOverdue && pending.IsWaitingFor(node));

    /// <inheritdoc cref="TakeoverPolicy.OnHeartbeatReply"/>
    public void OnHeartbeatReply(Instant now, NodeId from, HeartbeatReply reply)
    {
        _takeovers.OnHeartbeatReply(now, from, reply);
        _reads.OnHeartbeatReply(now, from);
    }

    /// <inheritdoc cref="TakeoverPolicy.OnConnectionReplaced"/>
    public void OnConnectionReplaced(Instant now, NodeId node)
    {
        _takeovers.OnConnectionReplaced(now, node);
        _reads.OnConnectionReplaced(now, node);
    }

    /// <inheritdoc cref="TakeoverPolicy.OnUnreachable"/>
    public void OnUnreachable(Instant now, NodeId node, bool hasOnlyClosed = false)
    {
        _takeovers.OnUnreachable(now, node, hasOnlyClosed);
        if (_reads.OnUnreachable(node))
        {
            RequestConfirmation(now);
        }

        UpdateReads(now);
    }

    public void OnTick(Instant now)
    {
        foreach (var pending in _pending.All.ToArray())
        {
            if (pending.Deadline <= now)
            {
                Complete(pending, pending.IsSent ? ClientStatus.Unknown : ClientStatus.NotSent);
            }
            else if (pending.RetryAt <= now)
            {
                _takeovers.Retry(now, pending);
            }
        }

        _takeovers.Update(now);
        foreach (var pending in _pending.All.Where(pending => pending.IsOverdue && pending.RetryAt <= now))
        {
            _takeovers.Repeat(now, pending);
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
        foreach (var pending in _pending.All.ToArray())
        {
            Complete(pending, pending.IsSent ? ClientStatus.Abandoned : ClientStatus.Stopped);
        }

        while (_backlog.Count > 0)
        {
            _outbox.Results.Add(new ClientResult(_backlog.TakeOldest().Ticket, ClientStatus.Stopped));
        }

        _reads.Stop();
    }

    /// <summary>
    /// Switches to a later epoch that an answer names, but never to a different register. A late answer may come from a register that has been replaced, and
    /// only the engine decides which register to use.
    /// </summary>
    private void FollowEpoch(Instant now, RegisterId register, Configuration configuration)
    {
        if (Register.Epoch == 0 || register.Id == Register.Id)
        {
            Follow(now, register, configuration);
        }
    }

    /// <summary>Ends the waiting changes whose deadline has passed, and sends those for which there is capacity.</summary>
    private void SendBacklog(Instant now)
    {
        while (_backlog.NextDeadline <= now)
        {
            var late = _backlog.TakeNextDue();

            // A coordinator that still answered other changes in the second half of the wait was overloaded, and not down.
            var wasBusy = _coordinator.AnsweredAt > late.RequestedAt + (now - late.RequestedAt).DividedBy(2);
            _outbox.Results.Add(new ClientResult(late.Ticket, ClientStatus.NotSent, WasBusy: wasBusy));
        }

        while (_backlog.Count > 0 && _pending.HasCapacity)
        {
            var next = _backlog.TakeOldest();
            Begin(now, next.Ticket, next.Body, next.Deadline);
        }
    }

    private void UpdateReads(Instant now)
    {
        if (Configuration is not null)
        {
            _reads.Update(now, Register, Configuration);
        }
    }

    /// <summary>Requests an empty round after an inconclusive read, because only a round can settle whether a change in progress takes effect.</summary>
    private void RequestConfirmation(Instant now)
    {
        Begin(now, PendingChange.ConfirmationTicket, default, _reads.LastDeadline);
        _reads.AwaitConfirmation();
    }

    private void Begin(Instant now, Ticket ticket, ReadOnlyMemory<byte> body, Instant deadline, bool isUrgent = false) =>
        _sender.Send(now, Add(now, ticket, body, deadline, isUrgent));

    private PendingChange Add(Instant now, Ticket ticket, ReadOnlyMemory<byte> body, Instant deadline, bool isUrgent)
    {
        var pending = new PendingChange(_pending.TakeId(), body, ticket, deadline)
        {
            BeganAt = now,
            IsUrgent = isUrgent,
            ReadQueries = GetQuestions(ticket, body),
            Backoff = _coordinator.ShortestTimeout,
        };
        pending.MinTimeout = _coordinator.GetTakeoverTimeout(pending.Budget);
        _pending.Add(pending);
        return pending;
    }

    private ReadQueries? GetQuestions(Ticket ticket, ReadOnlyMemory<byte> body)
    {
        if (ticket == PendingChange.ConfirmationTicket)
        {
            return _reads.CollectQuestions();
        }

        // An empty change without questions is answered with the value, which a client that asks questions does not want.
        return body.IsEmpty && _asksQuestions ? ReadQueries.None : null;
    }

    private void CompleteWithAnswer(Instant now, NodeId from, PendingChange pending, ClientStatus status, ProposalAnswer answer)
    {
        if (!pending.IsReplaced(now))
        {
            _coordinator.OnCompleted(now - pending.BeganAt);
        }

        Complete(pending, status, answer.Result);
        if (pending.Ticket == PendingChange.ConfirmationTicket)
        {
            if (_reads.OnConfirmed(from, answer, Register) is { Configuration: { Epoch: > 0 } configuration } value)
            {
                FollowEpoch(now, value.GetRegisterId(default), configuration);
            }

            UpdateReads(now);
        }
        else
        {
            _reads.Learn(answer, Register);
        }
    }

    private void Complete(PendingChange pending, ClientStatus status, ReadOnlyMemory<byte> result = default)
    {
        _pending.Remove(pending);
        if (pending.Ticket != PendingChange.ConfirmationTicket)
        {
            _outbox.Results.Add(new ClientResult(pending.Ticket, status, result, WasBusy: pending is { IsPausing: true, TakeOverOnRetry: false }));
        }
    }
}
