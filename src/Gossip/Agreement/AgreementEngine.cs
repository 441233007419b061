using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// The state machine that runs one node's part in the agreement (CASPaxos) on a register, a value that a few members decide by majority. It combines the
/// node's acceptor, proposer and client with the bootstrap and the selection of voters. See docs/internals/agreement.md.
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks). The inputs are messages, membership views and the time. The outputs are messages, results, and records for the store. The owner
/// takes them from the <see cref="AgreementOutbox"/> after each call. Each generation of the node has its own engine.
/// </remarks>
internal sealed class AgreementEngine
{
    private readonly AgreementContext _context;
    private readonly ProposerOutbox _proposerOutbox = new();
    private readonly ClientOutbox _clientOutbox = new();
    private readonly AcceptorHandler _handle;
    private readonly ProposalHandler _proposalHandler;
    private readonly Standby _standby;
    private readonly ReplicaObserver _replicaObserver = new();
    private readonly TurnQueue _turnQueue;
    private readonly PendingTurns _pendingTurns;
    private readonly VoterMonitor _monitor;
    private readonly EpochFollower _follower;
    private readonly LocalCopy _localCopy;
    private readonly CopyRescue _rescue;
    private readonly Bootstrapper _bootstrapper;
    private readonly CopySurvey _survey;
    private readonly VoterHandover _handover;
    private readonly StateTransfer _transfer;
    private readonly AcceptorGate _gate;
    private readonly LocalNotice _notice;
    private readonly Diagnosis _diagnosis;

    /// <param name="setup">The setup of the node.</param>
    /// <param name="acceptor">The node's acceptor, restored from its store.</param>
    /// <param name="outbox">Receives the engine's output.</param>
    /// <param name="handle">Passes a request to the acceptor. Defaults to <see cref="Acceptor.Handle"/>. Tests use it to inject faults.</param>
    public AgreementEngine(AgreementSetup setup, Acceptor acceptor, AgreementOutbox outbox, AcceptorHandler? handle = null)
    {
        var random = new SeededRandom(setup.RandomSeed);
        var proposer = new Proposer(setup.Self, setup.ProposerTiming, new SeededRandom(random.NextUInt64()), _proposerOutbox, setup.Maintenance, acceptor);
        var client = new RegisterClient(
            setup.Self, setup.ClientTiming, new SeededRandom(random.NextUInt64()), _clientOutbox, setup.Answerer is null ? null : acceptor);
        _context = new AgreementContext(setup, outbox, acceptor, proposer, client, random);
        _handle = handle ?? acceptor.Handle;
        _proposalHandler = new ProposalHandler(proposer, setup.ProposerTiming, setup.Answerer);
        _standby = new Standby(_context);
        _turnQueue = new TurnQueue(outbox);
        _pendingTurns = new PendingTurns(setup.Self, outbox);
        _monitor = new VoterMonitor(_context);
        _follower = new EpochFollower(_context, _monitor, OnSwitching);
        _localCopy = new LocalCopy(_context);
        _rescue = new CopyRescue(_context, _localCopy);
        _bootstrapper = new Bootstrapper(_context, _follower, _localCopy);
        _survey = new CopySurvey(_context, _localCopy);
        _handover = new VoterHandover(_context, _rescue);
        _transfer = new StateTransfer(_context);
        _gate = new AcceptorGate(_context, _follower, _handover, _transfer, _handle);
        _notice = new LocalNotice(_context, _bootstrapper, _replicaObserver, _handover);
        _diagnosis = new Diagnosis(_context, _bootstrapper);
    }

    public HistoryId HistoryId => _context.HistoryId;

    public Configuration? Configuration => _context.Configuration;

    public RegisterValue? Known => _context.Known;

    /// <inheritdoc cref="KnownValue.Height"/>
    public long KnownHeight => _context.Client.KnownHeight;

    public bool IsLeading => _context.IsLeading;

    public bool IsVoter => _context.IsVoter;

    public bool IsStandby => _context.IsStandby;

    public bool HasStorageFailed => _context.HasStorageFailed;

    public bool IsQuorate => _context.IsQuorate;

    /// <summary>Whether this node has a seat, but cannot vote until it has received a copy of the register.</summary>
    public bool AwaitsCopy => _context.HasLostVoterStorage && _context.Selection.OffersVote;

    public bool MayStop => _handover.MayStop;

    /// <inheritdoc cref="CopyRescue.HoldsUpStop"/>
    public bool MayHaveLastCopy => _rescue.HoldsUpStop;

    public AgreementNotice Notice => _notice.Current;

    public Acceptor Acceptor => _context.Acceptor;

    public Proposer Proposer => _context.Proposer;

    public IReadOnlyDictionary<NodeId, AgreementPeer> Peers => _context.Peers;

    /// <summary>The number of calls that are waiting for an answer.</summary>
    public int WaitingCount => _context.Client.WaitingCount;

    /// <summary>Describes what the bootstrap is waiting for.</summary>
    public string WaitReason => _bootstrapper.ActiveVote.WaitReason;

    public long NextDeadline => Math.Min(
        Math.Min(Math.Min(Proposer.NextDeadline, _context.Client.NextDeadline), Math.Min(_context.NextCheck, _standby.NextDeadline)),
        Math.Min(Math.Min(_turnQueue.NextDeadline, _pendingTurns.NextDeadline), _transfer.NextDeadline));

    /// <summary>Whether the node needs the periodic check in <see cref="CheckRegister"/>.</summary>
    private bool NeedsPeriodicCheck =>
        IsVoter || IsLeading || (_handover.HasBegun && !MayStop) || _bootstrapper.NeedsChecks || _survey.Search is not null || _rescue.IsActive;

    /// <summary>Starts the engine from the state that was restored from the store.</summary>
    public void Start(long now)
    {
        _context.NextCheck = now;
        _diagnosis.OnStarting(now);
        _follower.FollowAcceptor(now);
        _handover.OnStarted(now);
        _follower.JoinOrigin(now, _handle);
        ProcessOutput(now);
    }

    /// <summary>Handles an updated view of the other members.</summary>
    public void OnPeers(long now, IEnumerable<AgreementPeer> peers)
    {
        List<AgreementPeer> view = [.. peers];
        foreach (var peer in view)
        {
            // Requests that a node missed while it was away must not make it look silent when it returns.
            if (peer is { IsPresent: true, Notice: { } notice } && _context.Peers.GetValueOrDefault(peer.Id) is not { IsPresent: true, Notice: not null })
            {
                Proposer.Responses.OnReply(new AcceptorId(peer.Id, notice.ReplicaId));
            }
        }

        _context.Peers.Clear();
        foreach (var peer in view)
        {
            _context.Peers[peer.Id] = peer;
            _localCopy.OnHeight(peer.Height);
        }

        CheckReplicas(now);
        foreach (var peer in _context.Peers.Values.OrderByDescending(static peer => peer.IsPresent)) // absent members come last: their register may be gone
        {
            if (peer.Notice is { Configuration: { } configuration } notice)
            {
                _follower.Follow(now, notice.HistoryId, configuration, peer);
            }
        }

        _bootstrapper.CheckForLoss(now);
        if (Configuration is null || _bootstrapper.NeedsSuccessor || _rescue.MustBegin || _handover.HasVoterToReplace)
        {
            _context.CheckBy(now);
        }

        _monitor.PruneResponses();
        _pendingTurns.OnPeers(_context.IsPresent);
        ProcessOutput(now);
    }

    /// <summary>Handles a request to this node's acceptor.</summary>
    public void OnRequest(long now, NodeInstance from, AcceptorRequest request)
    {
        if (request is RegisterCopyRequest copyRequest)
        {
            _localCopy.OnRequest(now, from, copyRequest, _handover.HasBegun);
            ProcessOutput(now);
        }
        else if (request is RemoveVoter removal)
        {
            _monitor.OnRemoveVoter(now, removal);
        }
        else if (request is FetchChunk fetch)
        {
            if (_transfer.OnFetch(now, from, fetch) && _context.Peers.GetValueOrDefault(from.Id)?.Notice is { } notice)
            {
                Proposer.OnFetching(now, new AcceptorId(from.Id, notice.ReplicaId));
            }

            ProcessOutput(now);
        }
        else if (_transfer.Admit(now, from, request) is not { } admitted || _gate.TryHandle(now, from, admitted))
        {
            ProcessOutput(now);
        }
    }

    /// <summary>Handles an acceptor's reply to this node. The reply is ignored if the sender is not the acceptor that it names.</summary>
    public void OnReply(long now, NodeId from, AcceptorReply reply)
    {
        if (!IsFrom(from, reply.From))
        {
            return;
        }

        if (_transfer.Admit(now, new NodeInstance(from, 0), reply) is { } admitted)
        {
            Route(now, from, admitted);
        }

        ProcessOutput(now);
    }

    /// <summary>Handles changes for this node's proposer. They share a round.</summary>
    public void OnProposal(long now, params ReadOnlySpan<Proposal> proposals)
    {
        Proposer.HoldRound();
        foreach (var proposal in proposals)
        {
            if (_proposalHandler.Submit(now, proposal) is { } refusal)
            {
                _context.Outbox.Answers.Add(refusal);
            }
        }

        Proposer.ReleaseRound();
        ProcessOutput(now);
    }

    /// <summary>Handles a proposer's answer to this node's client.</summary>
    public void OnAnswer(long now, NodeId from, ProposalAnswer answer)
    {
        if (_transfer.Admit(now, new NodeInstance(from, 0), answer) is { } admitted)
        {
            _context.Client.OnAnswer(now, from, admitted);
        }

        ProcessOutput(now);
    }

    /// <summary>Handles a node that cannot be reached, or whose process ended.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        Proposer.OnUnreachable(now, node);
        _context.Client.OnUnreachable(now, node);
        _pendingTurns.OnUnreachable(now, node);
        _monitor.ReplaceCoordinator(now, node);
        ProcessOutput(now);
    }

    /// <inheritdoc cref="RegisterClient.OnConnectionReplaced"/>
    public void OnConnectionReplaced(long now, NodeId node)
    {
        _context.Client.OnConnectionReplaced(now, node);
        ProcessOutput(now);
    }

    /// <inheritdoc cref="BootstrapVote.OnCalled"/>
    public void OnCalled(long now, in NodeEndpoint from) => _context.FirstVote.OnCalled(now, from);

    /// <summary>Asks the first voter that is present for a turn to read and then write (see <see cref="TurnQueue"/>).</summary>
    /// <remarks>All nodes must ask the same voter. They cannot ask the coordinator, because a node learns of it only from its first write.</remarks>
    public void TakeTurn(long now, long ticket, long deadline) =>
        _pendingTurns.Request(now, ticket, deadline, (Configuration?.Acceptors ?? []).Select(static voter => voter.Node).Where(_context.IsPresent));

    /// <summary>Ends a turn that a caller on this node holds.</summary>
    public void EndTurn(ulong number) => _pendingTurns.End(number);

    /// <summary>Handles a message about a turn.</summary>
    public void OnTurn(long now, NodeId from, TurnMessage message)
    {
        switch (message.Step)
        {
            case TurnStep.Request when message.Turn.Owner.Id == from:
                _turnQueue.Request(now, message.Turn);
                break;
            case TurnStep.End when message.Turn.Owner.Id == from:
                _turnQueue.End(now, message.Turn);
                break;
            case TurnStep.Grant when message.Turn.Owner == _context.Setup.Self:
                _pendingTurns.OnGrant(from, message.Turn);
                break;
        }
    }

    /// <summary>
    /// Handles a failure to write to the store. The node does not vote until the store recovers, and another node should replace it as a voter.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="trouble">The cause and the remedy, as text.</param>
    public void OnStorageFailed(long now, string trouble = "this node's own store failed")
    {
        _context.Selection.HasStorageFailed = true;
        _diagnosis.StorageTrouble = trouble;
        _context.NextCheck = now;
        ProcessOutput(now);
    }

    /// <summary>Handles the recovery of the store: it is writable again, and contains the acceptor's complete state.</summary>
    public void OnStorageRecovered(long now)
    {
        _context.Selection.HasStorageFailed = false;
        _context.NextCheck = now;
        CheckReplicas(now);
        ProcessOutput(now);
    }

    /// <summary>
    /// Sets whether the node offers to vote. A node that is about to stop withdraws its offer, so that the coordinator replaces it as a voter.
    /// </summary>
    public void OfferVote(long now, bool offers)
    {
        _context.Selection.IsLeaving = !offers;
        _context.NextCheck = now;
        ProcessOutput(now);
    }

    /// <summary>Begins the shutdown. <see cref="MayStop"/> becomes true when the node may stop.</summary>
    public void BeginShutdown(long now)
    {
        _handover.Begin(now);
        ProcessOutput(now);
    }

    /// <summary>Cancels the shutdown, and offers to vote again.</summary>
    public void CancelShutdown(long now)
    {
        _handover.Cancel();
        OfferVote(now, offers: true);
    }

    public void Change(long now, long ticket, ReadOnlyMemory<byte> body, long deadline, bool isUrgent = false)
    {
        _context.Client.Change(now, ticket, body, deadline, isUrgent);
        ProcessOutput(now);
    }

    public void Read(long now, long ticket, long deadline, IQuestion? question = null)
    {
        _context.Client.Read(now, ticket, deadline, question);
        ProcessOutput(now);
    }

    /// <summary>Asks all members for their copies of the register. The result is added to <see cref="AgreementOutbox.Surveys"/>.</summary>
    public void Survey(long now, long ticket) => _survey.Begin(now, ticket);

    /// <summary>
    /// Creates a successor of the register on this node alone, from the latest copy that a reachable member has. This needs an operator, because only the
    /// operator can know that the unreachable members will not continue with the old register.
    /// </summary>
    /// <remarks>
    /// The result is added to <see cref="AgreementOutbox.Surveys"/>. The recovery is complete once <see cref="HistoryId"/> refers to the successor.
    /// </remarks>
    public void Recover(long now, long ticket)
    {
        _bootstrapper.Order(now, ticket);
        ProcessOutput(now);
    }

    public bool RequestRemoval(NodeId node) => _monitor.RequestRemoval(node);

    public string DescribeUnavailability(long now) => _diagnosis.DescribeUnavailability(now);

    public string DescribeOwnTrouble() => _diagnosis.DescribeOwnTrouble();

    public string? DescribeSupersedingRegister() => _diagnosis.DescribeSupersedingRegister();

    public VoterDiagnosis DiagnoseVoter(AcceptorId voter, long now) => _diagnosis.DiagnoseVoter(voter, now);

    public void OnTick(long now)
    {
        if (now >= Proposer.NextDeadline)
        {
            Proposer.OnTick(now);
        }

        if (now >= _context.Client.NextDeadline)
        {
            _context.Client.OnTick(now);
        }

        _turnQueue.OnTick(now);
        if (now >= _pendingTurns.NextDeadline)
        {
            _pendingTurns.OnTick(now);
        }

        if (now >= _context.NextCheck)
        {
            CheckRegister(now);
        }

        ProcessOutput(now);
    }

    /// <summary>Ends all waiting calls.</summary>
    public void Stop(long now)
    {
        _context.Client.Stop();
        _pendingTurns.Stop();
        ProcessOutput(now);
    }

    private void Route(long now, NodeId from, AcceptorReply reply)
    {
        if (reply is StateChunk chunk)
        {
            OnChunk(now, from, chunk);
        }
        else if (reply is RegisterCopy copy)
        {
            OnRegisterCopy(now, copy);
        }
        else if (reply.Tag == Standby.Tag)
        {
            _standby.OnReply(now, reply);
        }
        else if (ClientReads.IsForRead(reply))
        {
            _context.Client.OnReply(now, reply);
        }
        else
        {
            _handover.OnReply(now, reply);
            Proposer.OnReply(now, reply);
        }
    }

    private void OnChunk(long now, NodeId from, StateChunk chunk)
    {
        if (_transfer.OnChunk(now, from, chunk) is not { } completed)
        {
            return;
        }

        _bootstrapper.Search?.OnProgress(now);
        _survey.Search?.OnProgress(now);
        _rescue.Search?.OnProgress(now);
        foreach (var (sender, message) in completed)
        {
            switch (message)
            {
                case AcceptorRequest request:
                    OnRequest(now, sender, request);
                    break;
                case AcceptorReply reply:
                    OnReply(now, sender.Id, reply);
                    break;
                case ProposalAnswer answer:
                    OnAnswer(now, sender.Id, answer);
                    break;
            }
        }
    }

    private void OnSwitching()
    {
        var reason = $"a successor replaced the {_context.Setup.Name} in the meantime, so try again";
        _bootstrapper.Reset(reason);
        _survey.End(reason);
    }

    private void OnRegisterCopy(long now, RegisterCopy copy)
    {
        _context.Listing?.Consent.OnReply(copy);
        foreach (var search in new[] { _bootstrapper.Search, _survey.Search, _rescue.Search })
        {
            if (search?.OnReply(copy) == true && search.Incarnation == HistoryId.Incarnation && copy.Configuration is { } configuration)
            {
                _follower.Follow(now, HistoryId, configuration, _context.Peers.GetValueOrDefault(copy.From.Node)); // a later epoch may still have its majority
            }
        }

        _context.CheckBy(now);
    }

    private void CheckReplicas(long now)
    {
        _replicaObserver.Update(_context.Peers, Configuration);
        if (!_context.HasStorageFailed && ReplicaObserver.FindWitness(_context.Peers.Values, _context.Setup) is { } witness)
        {
            _context.Report(AgreementEventKind.StoreSuperseded, $"{witness}");
            OnStorageFailed(
                now,
                "another copy of this node's data directory has been in use: move this node's directory away, and restart the node with an empty one. "
                + DataLoss.OfDirectory);
        }
    }

    private void CheckRegister(long now)
    {
        var hasRegister = Configuration is not null;
        _context.Selection.ListingState = _context.Listing?.ListingState ?? ListingState.Listed;
        _bootstrapper.CheckForLoss(now);
        _survey.Check(now);
        _rescue.Check(now, _handover.HasBegun);
        _standby.ChooseVoter();
        _context.NextCheck = NeedsPeriodicCheck ? now + _context.Setup.VoterTiming.Period.Ticks : long.MaxValue;
        _bootstrapper.Check(now);
        if (hasRegister && (IsVoter || IsLeading) && !_bootstrapper.NeedsSuccessor) // the coordinator keeps checking even after it has been replaced as a voter
        {
            _monitor.CheckVoters(now, Configuration!, Notice);
        }
    }

    /// <summary>
    /// Completes a call to the engine: passes results between the proposer, the client and the voter selection, and moves their output to the outbox.
    /// </summary>
    private void ProcessOutput(long now)
    {
        _follower.Synchronize(now);
        while (_proposerOutbox.Requests.Count + _proposerOutbox.Outcomes.Count + _proposerOutbox.Lost.Count + _proposerOutbox.Reconfigured.Count > 0)
        {
            foreach (var request in _proposerOutbox.Requests)
            {
                SendRequest(request);
            }

            foreach (var outcome in _proposerOutbox.Outcomes)
            {
                _context.Outbox.Answers.Add(_proposalHandler.CreateAnswer(outcome, now));
            }

            foreach (var lost in _proposerOutbox.Lost)
            {
                _context.Selection.OnLost(lost);
                _follower.FollowLostRegister(now, lost);
            }

            foreach (var (voters, succeeded) in _proposerOutbox.Reconfigured)
            {
                var kind = succeeded ? AgreementEventKind.Reconfigured : AgreementEventKind.ReconfigurationFailed;
                _context.Report(kind, AcceptorId.Describe(voters));
            }

            _proposerOutbox.Clear();
            _follower.Synchronize(now);
        }

        foreach (var request in _clientOutbox.Requests)
        {
            SendRequest(request);
        }

        _context.Outbox.Proposals.AddRange(_context.IsBarred ? [] : _clientOutbox.Proposals);
        _context.Outbox.Results.AddRange(_clientOutbox.Results.Where(result => result.Ticket != VoterMonitor.InternalTicket));
        _clientOutbox.Clear();
        _context.Client.TrimKnown(IsStandby);
        _localCopy.Update(now);
        _follower.RecordRegister();
        _standby.Update(now, mayCopy: !_bootstrapper.IsRecovering);
        _handover.Update(now);
        _transfer.Update(now);
        if (NeedsPeriodicCheck)
        {
            _context.CheckBy(now + _context.Setup.VoterTiming.Period.Ticks);
        }
    }

    private void SendRequest(AcceptorRequest request)
    {
        var node = request.Register.Epoch == 0 && request is not Stage ? _bootstrapper.NodeOf(request.To) : request.To.Node;
        if (!node.IsNone)
        {
            _context.Outbox.Requests.Add((node, request));
        }
    }

    /// <summary>Whether a node may answer as an acceptor: for its own store, or for a slot in the bootstrap list that is assigned to that node.</summary>
    private bool IsFrom(NodeId node, AcceptorId acceptor) => !node.IsNone && (acceptor.Node == node || _bootstrapper.NodeOf(acceptor) == node);
}
