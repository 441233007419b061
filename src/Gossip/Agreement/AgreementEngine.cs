using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// The state machine that runs one node's part in the agreement (CASPaxos) on a register, a value that a few members decide by majority. It combines the
/// node's acceptor, proposer and client with the bootstrap and the selection of voters. See docs/agreement.md.
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks). The inputs are messages, membership views and the time. The outputs are messages, results, and records for the store. The owner
/// takes them from the <see cref="AgreementOutbox"/> after each call. Each generation of the node has its own engine.
/// </remarks>
internal sealed partial class AgreementEngine
{
    private const long InternalTicket = -1;

    private readonly AgreementSetup _setup;
    private readonly AgreementOutbox _outbox;
    private readonly ProposerOutbox _proposerOutbox = new();
    private readonly ClientOutbox _clientOutbox = new();
    private readonly Acceptor _acceptor;
    private readonly AcceptorHandler _handle;
    private readonly Proposer _proposer;
    private readonly ProposalHandler _proposalHandler;
    private readonly RegisterClient _client;
    private readonly Bootstrap _bootstrap;
    private readonly VoterSelection _voterSelection;
    private readonly Standby _standby;
    private readonly StoreObserver _storeObserver = new();
    private readonly RoundNoteKeeper _notes = new();
    private readonly TurnQueue _turnQueue;
    private readonly PendingTurns _pendingTurns;
    private readonly SeededRandom _random;
    private readonly Dictionary<NodeId, AgreementPeer> _peers = [];
    private string _storeTrouble = "";
    private AgreementNotice? _notice;
    private RegisterId _followedEpoch;
    private long _nextCheck;
    private long _coordinatorNeededSince = long.MaxValue;

    /// <param name="setup">The setup of the node.</param>
    /// <param name="acceptor">The node's acceptor, restored from its store.</param>
    /// <param name="outbox">Receives the engine's output.</param>
    /// <param name="handle">Passes a request to the acceptor. Defaults to <see cref="Acceptor.Handle"/>. Tests use it to inject faults.</param>
    public AgreementEngine(AgreementSetup setup, Acceptor acceptor, AgreementOutbox outbox, AcceptorHandler? handle = null)
    {
        (_setup, _acceptor, _outbox, _handle) = (setup, acceptor, outbox, handle ?? acceptor.Handle);
        var random = _random = new SeededRandom(setup.RandomSeed);
        _proposer = new Proposer(setup.Self, setup.ProposerTiming, new SeededRandom(random.NextUInt64()), _proposerOutbox, setup.Maintenance);
        _proposalHandler = new ProposalHandler(_proposer, setup.ProposerTiming);
        _client = new RegisterClient(setup.Self, setup.ClientTiming, new SeededRandom(random.NextUInt64()), _clientOutbox);
        _bootstrap = new Bootstrap(setup, setup.BootstrapTiming);
        _voterSelection = new VoterSelection(setup);
        _standby = new Standby(setup, acceptor, outbox);
        _lossMonitor = new QuorumLossMonitor(setup.SuccessionTiming);
        _turnQueue = new TurnQueue(outbox);
        _pendingTurns = new PendingTurns(setup.Self, outbox);
    }

    /// <summary>The identity of the register that this node uses. None until the node knows a register.</summary>
    public Lineage Lineage { get; private set; }

    /// <summary>The current voters. Null until the node knows a register.</summary>
    public Configuration? Configuration => _client.Configuration;

    /// <summary>The latest value that this node knows to be chosen (accepted by a majority).</summary>
    public RegisterValue? Known => Later(_client.Known, _proposer.Chosen);

    public bool IsLeading => _proposer.IsLeading && _proposer.Register.Epoch > 0;

    public bool IsVoter => Configuration?.Contains(_setup.Acceptor) == true;

    /// <summary>Whether the voters include a store that this node had before its current one.</summary>
    private bool HasLostVoterStore => Configuration?.Acceptors.Any(voter => voter.Node == _setup.Acceptor.Node && voter != _setup.Acceptor) == true;

    public Acceptor Acceptor => _acceptor;

    public Proposer Proposer => _proposer;

    public IReadOnlyDictionary<NodeId, AgreementPeer> Peers => _peers;

    public bool HasStoreFailed => _voterSelection.HasStoreFailed;

    /// <summary>The number of calls that are waiting for an answer.</summary>
    public int WaitingCount => _client.WaitingCount;

    /// <summary>Describes what the bootstrap is waiting for.</summary>
    public string WaitReason => ActiveBootstrap.WaitReason;

    /// <summary>The notice that this node announces by gossip. The same instance is returned until its content changes.</summary>
    public AgreementNotice Notice
    {
        get
        {
            var configuration = IsVoter || _lossMonitor.IsSuspected ? Configuration : null;
            var bootstrapList = ActiveBootstrap.OwnIndex >= 0 ? ActiveBootstrap.List!.Id : Guid.Empty;
            var offersVote = _voterSelection.OffersVote && !(HasLeftRegister && !_lossMonitor.IsFinal);
            var hasFailed = !offersVote && !_voterSelection.HasWithdrawn;
            var lostStoreEpoch = HasLostVoterStore ? Configuration!.Epoch : 0;
            var isUnchanged = _notice is { } reported && reported.Lineage == Lineage && ReferenceEquals(reported.Configuration, configuration)
                && reported.OffersVote == offersVote && reported.BootstrapList == bootstrapList && reported.LostStoreEpoch == lostStoreEpoch
                && reported.HasFailed == hasFailed && reported.StoreObservations == _storeObserver.Observations;
            return isUnchanged ? _notice! : _notice = new AgreementNotice
            {
                Store = _setup.Acceptor.Store,
                IsDurable = _setup.IsDurable,
                OffersVote = offersVote,
                HasFailed = hasFailed,
                IsObserver = !_setup.OffersVote,
                Zone = _setup.Zone,
                BootstrapList = bootstrapList,
                InferredBootstrapList = _bootstrap.InferredId,
                BootstrapIndex = ActiveBootstrap.OwnIndex,
                Expect = _setup.Bootstrap.Expected,
                ExpectOf = _setup.Bootstrap.MaxNodes,
                Lineage = Lineage,
                Configuration = configuration,
                LostStoreEpoch = lostStoreEpoch,
                OpenCount = _setup.OpenCount,
                Generation = _setup.Self.Generation,
                StoreObservations = _storeObserver.Observations,
            };
        }
    }

    public long NextDeadline => Math.Min(
        Math.Min(Math.Min(_proposer.NextDeadline, _client.NextDeadline), Math.Min(_nextCheck, _standby.NextDeadline)),
        Math.Min(_turnQueue.NextDeadline, _pendingTurns.NextDeadline));

    /// <summary>Starts the engine from the state that was restored from the store.</summary>
    public void Start(long now)
    {
        _nextCheck = now;
        FollowAcceptor(now);
        _votersExpectedUntil = IsVoter ? now + _setup.VoterTiming.ShutdownTimeout.Ticks : now;
        JoinOrigin(now);
        ProcessOutput(now);
    }

    /// <summary>Handles an updated view of the other members.</summary>
    public void OnPeers(long now, IEnumerable<AgreementPeer> peers)
    {
        List<AgreementPeer> view = [.. peers];
        foreach (var peer in view)
        {
            // Requests that a node missed while it was away must not make it look silent when it returns.
            if (peer is { IsPresent: true, Notice: { } notice } && _peers.GetValueOrDefault(peer.Id) is not { IsPresent: true, Notice: not null })
            {
                _proposer.Responses.OnReply(new AcceptorId(peer.Id, notice.Store));
            }
        }

        _peers.Clear();
        foreach (var peer in view)
        {
            _peers[peer.Id] = peer;
            _maxHeight = Math.Max(_maxHeight, peer.Height);
        }

        _voterSelection.Departures.OnPeers(_peers);
        CheckStores(now);
        foreach (var peer in _peers.Values.OrderByDescending(static peer => peer.IsPresent)) // absent members come last: their register may be gone
        {
            if (peer.Notice is { Configuration: { } configuration } notice)
            {
                Follow(now, notice.Lineage, configuration, peer);
            }
        }

        CheckForLoss(now);
        if (Configuration is null || _lossMonitor.IsProven || _successorBootstrap is not null || HasVoterToReplace)
        {
            _nextCheck = Math.Min(_nextCheck, now);
        }

        PruneResponses();
        _pendingTurns.OnPeers(IsPresent);
        ProcessOutput(now);
    }

    /// <summary>Handles a request to this node's acceptor.</summary>
    public void OnRequest(long now, NodeInstance from, AcceptorRequest request)
    {
        if (request is RegisterCopyRequest copyRequest)
        {
            OnCopyRequest(now, from, copyRequest);
            ProcessOutput(now);
            return;
        }

        if (request is RemoveVoter removal)
        {
            OnRemoveVoter(now, removal);
            return;
        }

        if (_voterSelection.HasStoreFailed)
        {
            return; // the store has failed, so the acceptor cannot record a promise or vote
        }

        if (!Lineage.IsNone && request switch
        {
            Install install => !MayInstall(install.Value, from.Id),
            Stage { Value.Lineage: { IsNone: false } lineage } => !MayStage(lineage), // otherwise this node would be named a voter of an epoch it never enters
            _ => false,
        })
        {
            return;
        }

        if (request is Stage && _shutdown is not null)
        {
            return; // this node is stopping, so it would be gone before the next epoch opens
        }

        var record = _handle(request, out var reply);
        reply = _notes.OnReply(now, request, reply);
        reply = reply is Report report && _shutdown is not null ? report with { IsLeaving = true } : reply;
        _staged = reply is Staged && request is Stage stage ? (stage.Value.Configuration.Epoch, now + _setup.ProposerTiming.StageTimeout.Ticks) : _staged;

        // A refused install gets no reply, because the proposer would react to Absent by sending another install at once.
        var isRefused = request is Install && reply is Absent;
        _outbox.Replies.Add(new GatedReply(from, isRefused ? null : reply, record, record is null ? null : _acceptor.CreateCheckpoint()));
        if (record is InstallRecord)
        {
            FollowAcceptor(now);
        }
        else if (_acceptor.Register == _proposer.Register && _acceptor.PromisedBallot.Proposer != _setup.Self)
        {
            _proposer.OnOtherProposer(now, _acceptor.PromisedBallot);
        }

        ProcessOutput(now);
    }

    /// <summary>Handles an acceptor's reply to this node. The reply is ignored if the sender is not the acceptor that it names.</summary>
    public void OnReply(long now, NodeId from, AcceptorReply reply)
    {
        if (!IsFrom(from, reply.From))
        {
            return;
        }

        if (reply is RegisterCopy copy)
        {
            OnRegisterCopy(now, copy);
        }
        else if (reply.Tag == Standby.Tag)
        {
            _standby.OnReply(now, reply);
        }
        else if (ClientReads.IsForRead(reply))
        {
            _client.OnReply(now, reply);
        }
        else
        {
            _shutdown?.OnReply(reply);
            _proposer.OnReply(now, reply);
        }

        ProcessOutput(now);
    }

    /// <summary>Handles a change for this node's proposer.</summary>
    public void OnProposal(long now, Proposal proposal)
    {
        if (_proposalHandler.Submit(now, proposal) is { } refusal)
        {
            _outbox.Answers.Add(refusal);
        }

        ProcessOutput(now);
    }

    /// <summary>Handles a proposer's answer to this node's client.</summary>
    public void OnAnswer(long now, NodeId from, ProposalAnswer answer)
    {
        _client.OnAnswer(now, from, answer);
        ProcessOutput(now);
    }

    /// <summary>Handles a node that cannot be reached, or whose process ended.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        _proposer.OnUnreachable(now, node);
        _client.OnUnreachable(now, node);
        _pendingTurns.OnUnreachable(now, node);
        ReplaceCoordinator(now, node);
        ProcessOutput(now);
    }

    /// <summary>Handles a host that reported that no process listens at an address.</summary>
    public void OnRefused(NodeEndpoint address) => _voterSelection.Departures.OnRefused(address, _peers.Values);

    /// <summary>Asks the first voter that is present for a turn to read and then write (see <see cref="TurnQueue"/>).</summary>
    /// <remarks>All nodes must ask the same voter. They cannot ask the coordinator, because a node learns of it only from its first write.</remarks>
    public void TakeTurn(long now, long ticket, long deadline) =>
        _pendingTurns.Request(now, ticket, deadline, (Configuration?.Acceptors ?? []).Select(static voter => voter.Node).Where(IsPresent));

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
            case TurnStep.Grant when message.Turn.Owner == _setup.Self:
                _pendingTurns.OnGrant(from, message.Turn);
                break;
        }
    }

    /// <summary>
    /// Handles a failure to write to the store. The node does not vote until the store recovers, and another node should replace it as a voter.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="trouble">The cause and the remedy, as text.</param>
    public void OnStoreFailed(long now, string trouble = "this node's own store failed")
    {
        _voterSelection.HasStoreFailed = true;
        _storeTrouble = trouble;
        _nextCheck = now;
        ProcessOutput(now);
    }

    /// <summary>Handles the recovery of the store: it is writable again, and contains the acceptor's complete state.</summary>
    public void OnStoreRecovered(long now)
    {
        _voterSelection.HasStoreFailed = false;
        _nextCheck = now;
        CheckStores(now);
        ProcessOutput(now);
    }

    private void CheckStores(long now)
    {
        _storeObserver.Update(_peers, Configuration);
        if (!_voterSelection.HasStoreFailed && StoreObserver.FindWitness(_peers.Values, _setup) is { } witness)
        {
            _outbox.Events.Add(new AgreementEvent(AgreementEventKind.StoreSuperseded, $"{witness.Address}"));
            OnStoreFailed(
                now, "another copy of this node's data directory has been in use: move this node's directory away, and restart the node with an empty one");
        }
    }

    /// <summary>
    /// Sets whether the node offers to vote. A node that is about to stop withdraws its offer, so that the coordinator replaces it as a voter.
    /// </summary>
    public void OfferVote(long now, bool offers)
    {
        _voterSelection.IsLeaving = !offers;
        _nextCheck = now;
        ProcessOutput(now);
    }

    public void Change(long now, long ticket, ReadOnlyMemory<byte> body, long deadline, bool isUrgent = false)
    {
        _client.Change(now, ticket, body, deadline, isUrgent);
        ProcessOutput(now);
    }

    public void Read(long now, long ticket, long deadline)
    {
        _client.Read(now, ticket, deadline);
        ProcessOutput(now);
    }

    public void OnTick(long now)
    {
        if (now >= _proposer.NextDeadline)
        {
            _proposer.OnTick(now);
        }

        if (now >= _client.NextDeadline)
        {
            _client.OnTick(now);
        }

        _turnQueue.OnTick(now);
        if (now >= _pendingTurns.NextDeadline)
        {
            _pendingTurns.OnTick(now);
        }

        if (now >= _nextCheck)
        {
            CheckRegister(now);
        }

        ProcessOutput(now);
    }

    /// <summary>Ends all waiting calls.</summary>
    public void Stop(long now)
    {
        _client.Stop();
        _pendingTurns.Stop();
        ProcessOutput(now);
    }

    private static RegisterValue? Later(RegisterValue? one, RegisterValue? other) =>
        one is null || (other is not null && (other.Lineage.Ordinal, other.Position.Revision).CompareTo((one.Lineage.Ordinal, one.Position.Revision)) > 0)
            ? other
            : one;

    private bool IsPresent(NodeId node) => node == _setup.Self.Id || _peers.GetValueOrDefault(node) is { IsPresent: true };
}

/// <summary>Passes a request to an acceptor. See <see cref="Acceptor.Handle"/>.</summary>
internal delegate AcceptorRecord? AcceptorHandler(AcceptorRequest request, out AcceptorReply reply);
