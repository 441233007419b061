using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// One node's part in the agreement on a register, a value that a few members decide by majority. It routes each input to the part that handles it:
/// <list type="bullet">
/// <item><see cref="PaxosRoles"/>: prepare, accept and commit.</item>
/// <item><see cref="VoterManager"/>: the choice of voters, and their hand-over at shutdown.</item>
/// <item><see cref="RegisterRecovery"/>: the bootstrap of a first register, and of the successor of a lost one.</item>
/// <item><see cref="EpochFollower"/>: which register and which list of voters the node uses.</item>
/// </list>
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks). The inputs are messages, membership views and the time. The outputs are messages, results, and records for the log. The owner
/// takes them from the <see cref="PaxosOutbox"/> after each call. Each generation of the node has its own engine. See docs/internals/agreement.md.
/// </remarks>
internal sealed class PaxosEngine
{
    private readonly PaxosContext _context;
    private readonly PaxosRoles _paxos;
    private readonly VoterManager _voters;
    private readonly RegisterRecovery _recovery;
    private readonly EpochFollower _follower;
    private readonly StalledReconfiguration _unopened;
    private readonly StateTransfer _transfer;
    private readonly DeltaNegotiation _differences;
    private readonly ResendFilter _repeats;
    private readonly SlowLeaderDetector _slowness;
    private readonly Heartbeats _heartbeats;
    private readonly LocalAnnouncement _announcement;

    /// <param name="setup">The setup of the node.</param>
    /// <param name="acceptor">The node's acceptor, restored from its storage.</param>
    /// <param name="outbox">Receives the engine's output.</param>
    /// <param name="handle">Passes a request to the acceptor. Defaults to <see cref="Acceptor.Handle"/>. Tests use it to inject faults.</param>
    public PaxosEngine(PaxosSetup setup, Acceptor acceptor, PaxosOutbox outbox, AcceptorHandler? handle = null)
    {
        handle ??= acceptor.Handle;
        _context = new PaxosContext(setup, outbox, acceptor);
        var monitor = new VoterMonitor(_context);
        _follower = new EpochFollower(_context, monitor, handle, OnSwitching);
        _unopened = new StalledReconfiguration(_context, _follower);
        _recovery = new RegisterRecovery(_context, _follower);
        _voters = new VoterManager(_context, monitor, _recovery.Rescue);
        _transfer = new StateTransfer(_context);
        _differences = new DeltaNegotiation(_context);
        var gate = new AcceptorGate(_context, _follower, _voters.Handover, _transfer, _differences, handle);
        _paxos = new PaxosRoles(_context, gate, _follower, _recovery.Bootstrapper.NodeOf);
        _repeats = new ResendFilter(setup.Self.Id, outbox.Requests);
        _slowness = new SlowLeaderDetector(_context);
        _heartbeats = new Heartbeats(_context, _paxos.Proposals, _repeats, _slowness);
        Turns = new WriteTurnProtocol(_context);
        _announcement = new LocalAnnouncement(_context, _recovery.Bootstrapper, _voters.Replicas, _voters.Handover);
        Diagnosis = new UnavailabilityDiagnosis(_context, _recovery.Bootstrapper);
    }

    /// <summary>The advisory write permits. They are not a part of Paxos, so the owner calls them directly.</summary>
    public WriteTurnProtocol Turns { get; }

    /// <summary>Explains the engine's state to people.</summary>
    public UnavailabilityDiagnosis Diagnosis { get; }

    public HistoryId HistoryId => _context.HistoryId;

    public Configuration? Configuration => _context.Configuration;

    public RegisterValue? Known => _context.Known;

    /// <inheritdoc cref="CachedValue.Height"/>
    public long KnownHeight => _context.Client.KnownHeight;

    /// <inheritdoc cref="EpochFollower.Concessions"/>
    public int Concessions => _follower.Concessions;

    /// <inheritdoc cref="StalledReconfiguration.HoldsUndecidedSeal"/>
    public bool HoldsUndecidedSeal => _unopened.HoldsUndecidedSeal;

    public bool IsLeading => _context.IsLeading;

    public bool IsVoter => _context.IsVoter;

    public bool IsBarred => _context.IsBarred;

    public bool IsStandby => _context.IsStandby;

    public bool HasStorageFailed => _context.HasStorageFailed;

    public bool IsQuorate => _context.IsQuorate;

    /// <summary>Whether this node is listed as a voter, but cannot vote until it has received a copy of the register.</summary>
    public bool AwaitsCopy => _context.HasLostVoterStorage && _context.Selection.OffersVote;

    /// <inheritdoc cref="PaxosContext.UsesDisks"/>
    public bool UsesDisks => _context.UsesDisks;

    /// <summary>Whether this node may vote, but leaves a first register to an operator.</summary>
    public bool AwaitsInit => _context.Setup switch
    {
        { OffersVote: false } => false,
        { Bootstrap.Mode.Quorum: BootstrapQuorum.None } => true,
        var setup => setup.Bootstrap.YieldsToDisks && Peers.Values.Any(static peer => peer.LeavesTableToOperator),
    };

    public bool MayStop => _voters.Handover.MayStop;

    /// <inheritdoc cref="ReplicaRescue.HoldsUpStop"/>
    public bool MayHaveLastCopy => _recovery.Rescue.HoldsUpStop;

    public PaxosAnnouncement Announcement => _announcement.Current;

    public Acceptor Acceptor => _context.Acceptor;

    public Proposer Proposer => _context.Proposer;

    public IReadOnlyDictionary<NodeId, PaxosPeer> Peers => _context.Peers;

    /// <summary>The number of calls that are waiting for an answer.</summary>
    public int WaitingCount => _context.Client.WaitingCount;

    /// <summary>Describes what the bootstrap is waiting for.</summary>
    public string WaitReason => _recovery.Bootstrapper.ActiveVote.WaitReason;

    public Instant NextDeadline => Instant.Min(
        Instant.Min(Instant.Min(_paxos.NextDeadline, _context.NextCheck), Instant.Min(_heartbeats.NextDeadline, _differences.NextDeadline)),
        Instant.Min(_voters.Standby.NextDeadline, Instant.Min(Turns.NextDeadline, _transfer.NextDeadline)));

    private bool NeedsPeriodicCheck => _voters.NeedsPeriodicCheck || _recovery.NeedsPeriodicCheck || _unopened.NeedsPeriodicCheck;

    /// <summary>Starts the engine from the state that was restored from the storage.</summary>
    public void Start(Instant now)
    {
        _context.NextCheck = now;
        Diagnosis.OnStarting(now);
        _follower.FollowAcceptor(now);
        _voters.Handover.OnStarted(now);
        _follower.JoinOrigin(now);
        ProcessOutput(now);
    }

    /// <summary>Handles an updated view of the other members.</summary>
    public void OnPeers(Instant now, IEnumerable<PaxosPeer> peers)
    {
        List<PaxosPeer> view = [.. peers];
        _voters.Monitor.ResetReturningPeers(view);
        _context.Peers.Clear();
        foreach (var peer in view)
        {
            _context.Peers[peer.Id] = peer;
            _recovery.LocalCopy.OnHeight(peer.Height);
        }

        CheckReplicas(now);
        _follower.FollowPeers(now);
        _recovery.OnPeers(now);
        _voters.OnPeers(now);
        Turns.OnPeers();
        _repeats.RetainWhere(_context.IsPeerPresent);
        ProcessOutput(now);
    }

    /// <summary>Handles a request to this node's acceptor.</summary>
    public void OnRequest(Instant now, NodeInstance from, AcceptorRequest request)
    {
        switch (request)
        {
            case RegisterCopyRequest copyRequest:
                _recovery.LocalCopy.OnRequest(now, from, copyRequest, _voters.Handover.HasBegun);
                break;
            case Heartbeat heartbeat:
                _heartbeats.OnHeartbeat(now, from, heartbeat);
                break;
            case RemoveVoter removal:
                _voters.Monitor.OnRemoveVoter(now, removal);
                return;
            case FetchChunk fetch:
                if (_transfer.OnFetch(now, from, fetch))
                {
                    _paxos.OnFetching(now, from.Id);
                }

                break;
            default:
                // The transfer holds a message back until the large state that it refers to has arrived. OnChunk then delivers it again.
                var admitted = _transfer.Admit(now, from, request);
                if (admitted is not null && !_paxos.TryHandleRequest(now, from, admitted))
                {
                    return;
                }

                break;
        }

        ProcessOutput(now);
    }

    /// <summary>Handles an acceptor's reply to this node. The reply is ignored if the sender is not the acceptor that it names.</summary>
    public void OnReply(Instant now, NodeId from, AcceptorReply reply)
    {
        _repeats.OnReply(from, reply);
        var isForPaxos = reply is not InquiryReply && !ResendFilter.AnswersFence(reply) && _paxos.MayReplyFor(from, reply.From);
        if (isForPaxos && _transfer.Admit(now, new NodeInstance(from, 0), reply) is { } admitted)
        {
            Route(now, from, admitted);
        }

        ProcessOutput(now);
    }

    /// <summary>Sends or repeats an inquiry whose reply may be large. Pass that reply to <see cref="OnReply"/> too.</summary>
    public void Inquire(Instant now, NodeId to, Inquiry inquiry)
    {
        _context.Outbox.Requests.Add((to, inquiry));
        ProcessOutput(now);
    }

    /// <summary>Handles changes for this node's proposer. They share a round.</summary>
    public void OnProposal(Instant now, params ReadOnlySpan<Proposal> proposals)
    {
        _paxos.OnProposals(now, proposals);
        ProcessOutput(now);
    }

    /// <summary>Handles a proposer's answer to this node's client.</summary>
    public void OnAnswer(Instant now, NodeId from, ProposalAnswer answer)
    {
        if (_transfer.Admit(now, new NodeInstance(from, 0), answer) is { } admitted)
        {
            _paxos.OnAnswer(now, from, admitted);
        }

        ProcessOutput(now);
    }

    /// <inheritdoc cref="TakeoverPolicy.OnUnreachable"/>
    public void OnUnreachable(Instant now, NodeId node, bool hasOnlyClosed = false)
    {
        _repeats.OnConnectionLost(node);
        _paxos.OnUnreachable(now, node, hasOnlyClosed);
        Turns.OnUnreachable(now, node);
        _voters.Monitor.OnUnreachable(now, node);
        ProcessOutput(now);
    }

    /// <inheritdoc cref="RegisterClient.OnConnectionReplaced"/>
    public void OnConnectionReplaced(Instant now, NodeId node)
    {
        _repeats.OnConnectionLost(node);
        _paxos.OnConnectionReplaced(now, node);
        ProcessOutput(now);
    }

    /// <inheritdoc cref="TableConflictRule.OnRival"/>
    public void OnRival(Instant now, ulong table, bool isOlder)
    {
        _follower.Contest.OnRival(table, isOlder);
        OnPeers(now, Peers.Values);
    }

    /// <inheritdoc cref="EpochFollower.Abandon"/>
    public void Abandon(Instant now)
    {
        _follower.Abandon();
        OnPeers(now, Peers.Values);
    }

    /// <inheritdoc cref="BootstrapVote.OnCalled"/>
    public void OnCalled(Instant now, in NodeEndpoint from) => _context.FirstVote.OnCalled(now, from);

    /// <summary>
    /// Handles a failure to write to the storage. The node does not vote until the storage recovers, and another node should replace it as a voter.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="trouble">The cause and the remedy, as text.</param>
    public void OnStorageFailed(Instant now, string trouble = "this node's storage failed")
    {
        _voters.SetStorageFailed(now, hasFailed: true);
        Diagnosis.StorageTrouble = trouble;
        ProcessOutput(now);
    }

    /// <summary>Handles the recovery of the storage: it is writable again, and contains the acceptor's complete state.</summary>
    public void OnStorageRecovered(Instant now)
    {
        _voters.SetStorageFailed(now, hasFailed: false);
        CheckReplicas(now);
        ProcessOutput(now);
    }

    /// <summary>
    /// Sets whether the node offers to vote. A node that is about to stop withdraws its offer, so that the coordinator replaces it as a voter.
    /// </summary>
    public void OfferVote(Instant now, bool offers)
    {
        _voters.OfferVote(now, offers);
        ProcessOutput(now);
    }

    /// <summary>Handles this node's announcement of its stop, which may come long before <see cref="BeginShutdown"/>.</summary>
    public void OnStopAnnounced() => _context.Selection.HasAnnouncedStop = true;

    /// <summary>Begins the shutdown. <see cref="MayStop"/> becomes true when the node may stop.</summary>
    public void BeginShutdown(Instant now)
    {
        _voters.Handover.Begin(now);
        ProcessOutput(now);
    }

    /// <summary>Cancels the shutdown, and offers to vote again.</summary>
    public void CancelShutdown(Instant now)
    {
        _voters.Handover.Cancel();
        OfferVote(now, offers: true);
    }

    public void Change(Instant now, Ticket ticket, ReadOnlyMemory<byte> body, Instant deadline, bool isUrgent = false)
    {
        _context.Client.Change(now, ticket, body, deadline, isUrgent);
        ProcessOutput(now);
    }

    public void Read(Instant now, Ticket ticket, Instant deadline, IReadQuery? question = null)
    {
        _context.Client.Read(now, ticket, deadline, question);
        ProcessOutput(now);
    }

    /// <summary>Asks all members for their copies of the register. The result is added to <see cref="PaxosOutbox.Surveys"/>.</summary>
    public void Survey(Instant now, Ticket ticket) => _recovery.BeginSurvey(now, ticket);

    /// <summary>
    /// Creates a successor of the register on this node alone, from the latest copy that a reachable member has. This needs an operator, because only the
    /// operator can know that the unreachable members will not continue with the old register.
    /// </summary>
    /// <remarks>
    /// The result is added to <see cref="PaxosOutbox.Surveys"/>. The recovery is complete once <see cref="HistoryId"/> refers to the successor.
    /// </remarks>
    public void Recover(Instant now, Ticket ticket)
    {
        _recovery.Bootstrapper.RequestRecovery(now, ticket);
        ProcessOutput(now);
    }

    public bool RequestRemoval(NodeId node) => _voters.Monitor.RequestRemoval(node);

    public void OnTick(Instant now)
    {
        _paxos.OnTick(now);
        Turns.OnTick(now);
        if (now >= _context.NextCheck)
        {
            RunPeriodicCheck(now);
        }

        ProcessOutput(now);
    }

    /// <summary>Ends all waiting calls.</summary>
    public void Stop(Instant now)
    {
        _context.Client.Stop();
        Turns.Stop();
        ProcessOutput(now);
    }

    private void Route(Instant now, NodeId from, AcceptorReply reply)
    {
        switch (reply)
        {
            case StateChunk chunk:
                OnChunk(now, from, chunk);
                break;
            case HeartbeatReply heartbeat:
                _heartbeats.OnReply(now, from, heartbeat);
                break;
            case RegisterCopy copy:
                _recovery.OnCopy(now, copy);
                break;
            case { Tag: StandbyReplica.Tag }:
                _voters.Standby.OnReply(now, reply);
                break;
            case var _ when ClientReads.IsForRead(reply):
                _context.Client.OnReply(now, reply);
                break;
            default:
                _voters.Handover.OnReply(now, reply);
                _paxos.OnVote(now, _differences.Expand(reply));
                _slowness.OnVote(now, reply);
                break;
        }
    }

    private void OnChunk(Instant now, NodeId from, StateChunk chunk)
    {
        if (_transfer.OnChunk(now, from, chunk) is not { } completed)
        {
            return;
        }

        _recovery.OnTransferProgress(now);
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

    private void OnSwitching() => _recovery.OnSwitching();

    private void CheckReplicas(Instant now)
    {
        if (_voters.DetectOutdatedStorage() is { } remedy)
        {
            OnStorageFailed(now, remedy);
        }
    }

    private void RunPeriodicCheck(Instant now)
    {
        var hadRegister = Configuration is not null;
        _context.Selection.PlatformListState = _context.Listing?.PlatformListState ?? PlatformListState.Listed;
        _unopened.Check(now);
        _recovery.Check(now, _voters.Handover.HasBegun);
        _voters.Standby.ChooseVoter();

        // The next check is scheduled before the bootstrapper runs, because the bootstrapper may ask for an earlier one.
        _context.NextCheck = NeedsPeriodicCheck ? now + _context.Setup.VoterTiming.Period : Instant.Never;
        _recovery.Bootstrapper.Check(now);
        if (hadRegister && _voters.IsMonitoring && !_recovery.Bootstrapper.NeedsSuccessor)
        {
            _voters.Monitor.CheckVoters(now, Configuration!, Announcement);
        }
    }

    /// <summary>Completes a call to the engine: collects the output of Paxos, and lets the other parts react to what has changed.</summary>
    private void ProcessOutput(Instant now)
    {
        _paxos.Flush(now);
        _recovery.LocalCopy.Update(now);
        _follower.RecordRegister();
        _voters.Standby.Update(now, mayCopy: !_recovery.Bootstrapper.IsRecovering);
        _voters.Handover.Update(now);
        _heartbeats.Update(now);
        var firstRequest = _context.Outbox.Sendable.Requests;
        _differences.Update(now, firstRequest);
        _transfer.Update(now);
        _repeats.Filter(firstRequest);
        if (NeedsPeriodicCheck)
        {
            _context.CheckBy(now + _context.Setup.VoterTiming.Period);
        }
    }
}
