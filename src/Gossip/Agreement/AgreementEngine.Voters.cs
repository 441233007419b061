namespace Gossip.Agreement;

/// <content>
/// Runs the bootstrap, follows the register from epoch to epoch, and selects the voters. An epoch is the period in which one list of voters applies. To
/// follow an epoch is to make it the one that this node's proposer and client use.
/// </content>
internal sealed partial class AgreementEngine
{
    private Configuration? _recordedConfiguration;
    private long _takeoverRequestedAt = long.MinValue;

    /// <summary>Whether this node should keep a copy of the register, because another node is its only voter.</summary>
    public bool IsStandby => _setup.OffersVote && _client.Register.Epoch > 0 && Configuration is { Acceptors: [var voter] } && voter.Node != _setup.Self.Id;

    /// <summary>Asks the voters to remove a node, even if there is no replacement. Returns false if the node is not a voter.</summary>
    public bool RequestRemoval(NodeId node)
    {
        var voters = Configuration?.Acceptors ?? [];
        foreach (var removed in voters.Where(voter => voter.Node == node))
        {
            // The coordinator need not be a voter. The voters therefore pass the request on to it.
            _outbox.Requests.AddRange(voters.Where(voter => voter != removed)
                .Select(voter => (voter.Node, (AcceptorRequest)new RemoveVoter(removed) { Register = _client.Register, To = voter })));
        }

        return Configuration?.HasVoterOn(node) == true;
    }

    private void OnRemoveVoter(long now, RemoveVoter removal)
    {
        if (removal.Register != _client.Register || Configuration?.Contains(removal.Voter) != true)
        {
            return;
        }

        _voterSelection.Departures.Remove(removal.Voter.Node, now);
        _nextCheck = Math.Min(_nextCheck, now);
        if (IsVoter && _proposer.Leader.Id is { IsNone: false } leader && !Configuration.HasVoterOn(leader))
        {
            _outbox.Requests.Add((leader, removal));
        }
    }

    /// <summary>Follows the epoch that this node's own acceptor has recorded.</summary>
    private void FollowAcceptor(long now)
    {
        if (_acceptor.FollowedRegister is { } followed)
        {
            Follow(now, followed.Lineage, followed.Configuration, source: null); // this node uses that register without voting in it
        }
        else if (_acceptor.PreviousValue is { } before)
        {
            Follow(now, before.Lineage, before.Configuration, source: null); // the store votes for a successor that does not exist yet
        }

        if (_acceptor.Value is not { } value)
        {
            return;
        }

        if (value.Configuration.Epoch > 0)
        {
            Follow(now, value.Lineage, value.Configuration, source: null);
        }
        else if (Lineage.IsNone || HasLeftRegister)
        {
            _proposer.Follow(now, _acceptor.Register, value.Configuration, null);
        }
    }

    /// <summary>Follows an epoch, if it is a later epoch of this node's register, or belongs to a register that this node may switch to.</summary>
    private void Follow(long now, Lineage lineage, Configuration configuration, AgreementPeer? source)
    {
        if (lineage.IsNone)
        {
            return;
        }

        var isFirst = Lineage.IsNone;
        var isOtherRegister = !isFirst && lineage.Incarnation != Lineage.Incarnation;
        if (isOtherRegister && !TryPrepareSwitch(lineage, configuration, source))
        {
            return;
        }

        if (!isFirst && !isOtherRegister && configuration.Epoch <= _client.Register.Epoch)
        {
            return;
        }

        if (isOtherRegister && _acceptor.Leave(lineage, configuration) is { } record)
        {
            _outbox.Replies.Add(new GatedReply(default, null, record, _acceptor.CreateCheckpoint()));
        }

        Lineage = lineage;
        OnEpochChanged(now, new RegisterId(lineage.Incarnation, configuration.Epoch), configuration);
        if (isFirst || isOtherRegister)
        {
            _outbox.Events.Add(new AgreementEvent(AgreementEventKind.Joined, lineage.ToString()));
        }
    }

    /// <summary>
    /// Records the register in the store, even if this node does not vote. Gossip forgets the register when all members restart, but a durable store keeps
    /// it.
    /// </summary>
    private void RecordRegister()
    {
        if (_setup.IsDurable && !Lineage.IsNone && !ReferenceEquals(_recordedConfiguration, Configuration))
        {
            _recordedConfiguration = Configuration;
            if (_acceptor.Join(Lineage, Configuration!) is { } record)
            {
                _outbox.Replies.Add(new GatedReply(default, null, record, _acceptor.CreateCheckpoint()));
            }
        }
    }

    private void OnEpochChanged(long now, RegisterId register, Configuration configuration)
    {
        _followedEpoch = register;
        _proposer.Follow(now, register, configuration, null);
        _client.Follow(now, register, configuration);
        _coordinatorNeededSince = long.MaxValue;
        PruneResponses();
        _outbox.Events.Add(new AgreementEvent(AgreementEventKind.EpochChanged, configuration.ToString()));
    }

    /// <summary>Stops tracking unanswered requests to acceptors that are not voters and cannot become voters.</summary>
    private void PruneResponses() => _proposer.Responses.RetainWhere(acceptor =>
        _proposer.Configuration?.Contains(acceptor) == true
        || Configuration?.Contains(acceptor) == true
        || _peers.GetValueOrDefault(acceptor.Node)?.Notice?.Store == acceptor.Store);

    /// <summary>
    /// Brings the proposer and the client to the same epoch, because either may learn of a later one first. The exception is a proposer that has returned to
    /// a sealed (finished) epoch in order to open the next one again: it stays in the sealed epoch.
    /// </summary>
    private void Synchronize(long now)
    {
        if (Known is { } known && known.Lineage.Incarnation == Lineage.Incarnation)
        {
            Lineage = known.Lineage; // a configuration alone does not name the predecessor
        }
        else if (Known is { Configuration.Epoch: > 0 } next && next.Lineage.Parent == Lineage.Incarnation && !Lineage.IsNone)
        {
            Follow(now, next.Lineage, next.Configuration, source: null); // this node created the successor
        }

        if (_proposer.Configuration is { } proposerConfiguration && IsLater(_proposer.Register))
        {
            OnEpochChanged(now, _proposer.Register, proposerConfiguration);
        }
        else if (_client.Configuration is { } clientConfiguration && IsLater(_client.Register))
        {
            OnEpochChanged(now, _client.Register, clientConfiguration);
        }

        if (Lineage.IsNone && _followedEpoch.Epoch > 0)
        {
            Lineage = new Lineage(_followedEpoch.Id, Guid.Empty, 0);
            _outbox.Events.Add(new AgreementEvent(AgreementEventKind.Joined, Lineage.ToString()));
        }
    }

    private bool IsLater(RegisterId register) =>
        register.Epoch > _followedEpoch.Epoch && (_followedEpoch.Id == Guid.Empty || register.Id == _followedEpoch.Id);

    /// <summary>Whether the node needs the periodic check in <see cref="CheckRegister"/>.</summary>
    private bool NeedsPeriodicCheck =>
        Configuration is null || IsVoter || (_shutdown is not null && !MayStop) || IsLeading || _lossMonitor.IsProven || _lossMonitor.IsFinal
            || _survey is not null || _recovery is not null;

    private void CheckRegister(long now)
    {
        var hasRegister = Configuration is not null;
        CheckForLoss(now);
        CheckSurvey(now);
        ContinueRecovery(now);
        _nextCheck = NeedsPeriodicCheck ? now + _setup.VoterTiming.Period.Ticks : long.MaxValue;
        if (!hasRegister)
        {
            CheckBootstrap(now);
        }
        else if (_lossMonitor.IsFinal)
        {
            CheckForSuccessor(now);
        }
        else if ((IsVoter || IsLeading) && !_lossMonitor.IsProven) // the coordinator keeps checking even after it has been replaced as a voter
        {
            CheckVoters(now, Configuration!);
        }
    }

    private void CheckBootstrap(long now)
    {
        var isBound = _bootstrap.List is { } list && _acceptor.Register == new RegisterId(list.Id, 0);
        var step = _voterSelection.OffersVote
            ? _bootstrap.Update(now, _peers.Values, isBound, out var voters, _proposer.IsReconfiguring)
            : _bootstrap.Update(now, _peers.Values, isBound: false, out voters);
        if (step == BootstrapStep.Bind && _voterSelection.OffersVote && !TryBind(now, _bootstrap.List!, _bootstrap.OwnVoterId, lost: default))
        {
            _bootstrap.Refuse("it has already voted on another list of bootstrap nodes");
        }
        else if (step == BootstrapStep.Create && !_proposer.IsReconfiguring)
        {
            _proposer.CreateRegister(now, new Lineage(NextGuid(), Guid.Empty, 0), voters, needed: _bootstrap.RequiredCount);
        }
    }

    private void CheckVoters(long now, Configuration configuration)
    {
        foreach (var voter in configuration.Acceptors)
        {
            var isInDoubt = _peers.GetValueOrDefault(voter.Node) is { IsPresent: false } absent
                ? _voterSelection.Departures.NeedsProof(absent)
                : _proposer.IsLeading && _proposer.Responses.IsSilent(voter, now, _setup.VoterTiming.SilenceTimeout / 2);
            if (isInDoubt)
            {
                _proposer.Probe(now, voter);
            }
        }

        if (_voterSelection.Choose(now, configuration, Notice, _peers, _bootstrap.PreferredVoters, _proposer.Responses) is not { } voters)
        {
            _proposer.CancelReconfiguration();
            if (LacksCoordinator(now))
            {
                RequestCoordinator(now, configuration, silent: _proposer.Leader.Id);
            }
            else
            {
                _coordinatorNeededSince = long.MaxValue;
            }

            return;
        }

        if (IsLeading)
        {
            if (_proposer.Register == _client.Register && _proposer.TryReconfigure(now, voters))
            {
                _outbox.Events.Add(new AgreementEvent(AgreementEventKind.Reconfiguring, string.Join(' ', voters)));
            }

            return;
        }

        RequestCoordinator(now, configuration); // only a coordinator can change voters
    }

    /// <summary>
    /// Whether the state needs a coordinator, for example to expire leases, and there may be none. That is the case if the last coordinator is absent, or
    /// this voter has not seen a round for a long time.
    /// </summary>
    private bool LacksCoordinator(long now) =>
        !IsLeading && _acceptor.Value?.State is { } state && _setup.Maintenance?.CoordinatorTimeout(state) is { } timeout
        && (_proposer.LeaderSeenAt + timeout.Ticks < now || _peers.GetValueOrDefault(_proposer.Leader.Id) is { IsPresent: false });

    /// <summary>
    /// Requests a round at once if the coordinator is unreachable and the state needs a coordinator, so that another voter takes over. Gossip would report
    /// the coordinator's death only seconds later.
    /// </summary>
    /// <remarks>
    /// Only the first present voter in the list sends the request. It sends no further request until it learns of a coordinator, because the request may
    /// itself go to the unreachable node first, and trigger this method again.
    /// </remarks>
    private void ReplaceCoordinator(long now, NodeId node)
    {
        if (IsVoter && !IsLeading && node == _proposer.Leader.Id && _proposer.LeaderSeenAt > _takeoverRequestedAt
            && _acceptor.Value?.State is { } state && _setup.Maintenance?.CoordinatorTimeout(state) is not null
            && Configuration!.Acceptors.TakeWhile(voter => voter != _setup.Acceptor)
                .All(voter => voter.Node == node || _peers.GetValueOrDefault(voter.Node)?.IsPresent != true))
        {
            _takeoverRequestedAt = now;
            _client.Change(now, InternalTicket, default, now + _setup.VoterTiming.Period.Ticks);
        }
    }

    /// <summary>
    /// Requests a round, which makes a voter take over as coordinator if there is none. The first present voter in the list sends the request at once, and
    /// each later voter waits a little longer. A coordinator that has gone silent (<paramref name="silent"/>) is skipped in that list.
    /// </summary>
    private void RequestCoordinator(long now, Configuration configuration, NodeId silent = default)
    {
        _coordinatorNeededSince = Math.Min(_coordinatorNeededSince, now);
        var rank = _voterSelection.IsLeaving ? 0 : configuration.Acceptors.TakeWhile(voter => voter != _setup.Acceptor)
            .Count(voter => voter.Node != silent && _peers.GetValueOrDefault(voter.Node)?.IsPresent == true);
        if (now - _coordinatorNeededSince < rank * _setup.VoterTiming.Period.Ticks * 2)
        {
            return;
        }

        if (_peers.GetValueOrDefault(silent) is { IsPresent: true })
        {
            _client.Probe(now, InternalTicket, silent);
        }
        else
        {
            _client.Change(now, InternalTicket, default, now + _setup.VoterTiming.Period.Ticks);
        }
    }

    /// <summary>
    /// Completes a call to the engine: passes results between the proposer, the client and the voter selection, and moves their output to the outbox.
    /// </summary>
    private void ProcessOutput(long now)
    {
        Synchronize(now);
        while (_proposerOutbox.Requests.Count + _proposerOutbox.Outcomes.Count + _proposerOutbox.Lost.Count + _proposerOutbox.Reconfigured.Count > 0)
        {
            foreach (var request in _proposerOutbox.Requests)
            {
                SendRequest(request);
            }

            foreach (var outcome in _proposerOutbox.Outcomes)
            {
                _outbox.Answers.Add(_proposalHandler.CreateAnswer(outcome));
            }

            foreach (var lost in _proposerOutbox.Lost)
            {
                _voterSelection.OnLost(lost);
                FollowLostRegister(now, lost);
            }

            foreach (var (voters, succeeded) in _proposerOutbox.Reconfigured)
            {
                var kind = succeeded ? AgreementEventKind.Reconfigured : AgreementEventKind.ReconfigurationFailed;
                _outbox.Events.Add(new AgreementEvent(kind, string.Join(' ', voters)));
            }

            _proposerOutbox.Clear();
            Synchronize(now);
        }

        foreach (var request in _clientOutbox.Requests)
        {
            SendRequest(request);
        }

        _outbox.Proposals.AddRange(_clientOutbox.Proposals);
        _outbox.Results.AddRange(_clientOutbox.Results.Where(result => result.Ticket != InternalTicket));
        _clientOutbox.Clear();
        RecordCurrentCopy(now);
        RecordRegister();
        var mayCopy = IsStandby && _voterSelection.OffersVote && !HasLeftRegister && _recovery is null && IsPresent(Configuration!.Acceptors[0].Node);
        _standby.Update(now, mayCopy ? (_client.Register, Configuration!.Acceptors[0]) : null);
        CheckShutdown(now);
        if (NeedsPeriodicCheck)
        {
            _nextCheck = Math.Min(_nextCheck, now + _setup.VoterTiming.Period.Ticks);
        }
    }

    /// <summary>
    /// Handles a voter that lost its store before the first epoch of a new register opened. The register already exists and no second one may be created, so
    /// this node follows it anyway. If the register has lost its majority, a successor then replaces it.
    /// </summary>
    private void FollowLostRegister(long now, AcceptorId lost)
    {
        if (Lineage.IsNone && _proposer.OpeningValue is { } opening && opening.Configuration.Contains(lost))
        {
            Follow(now, opening.Lineage, opening.Configuration, source: null);
        }
    }

    private void SendRequest(AcceptorRequest request)
    {
        var node = request.Register.Epoch == 0 && request is not Stage ? NodeOf(request.To) : request.To.Node;
        if (!node.IsNone)
        {
            _outbox.Requests.Add((node, request));
        }
    }

    private NodeId NodeOf(AcceptorId bootstrapVoter) =>
        _recovery?.List.IndexOf(bootstrapVoter) >= 0 ? _setup.Self.Id : ActiveBootstrap.NodeOf(bootstrapVoter);

    /// <summary>Whether a node may answer as an acceptor: for its own store, or for a slot in the bootstrap list that is assigned to that node.</summary>
    private bool IsFrom(NodeId node, AcceptorId acceptor) => !node.IsNone && (acceptor.Node == node || NodeOf(acceptor) == node);

    private Guid NextGuid() => _random.NextGuid();
}
