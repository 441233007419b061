namespace Gossip.Agreement;

/// <content>
/// Handles a register that has lost a majority of its voters for good. The lost register is replaced by a successor, a new register that starts from the
/// latest surviving copy. If the loss is proven, the bootstrap nodes create the successor. Otherwise, an operator can make a single node create it.
/// </content>
internal sealed partial class AgreementEngine
{
    private readonly QuorumLossMonitor _lossMonitor;
    private readonly HashSet<Guid> _reportedRivals = [];
    private Bootstrap? _successorBootstrap;
    private RegisterCopySearch? _copySearch;
    private RegisterValue? _currentCopy;
    private long _currentCopySince;
    private long _maxHeight;
    private ulong _lastSearchTag;

    /// <summary>The bootstrap in progress, which creates either the first register or a successor.</summary>
    private Bootstrap ActiveBootstrap => _successorBootstrap ?? _bootstrap;

    /// <summary>Whether this node's store votes for a successor of the node's register.</summary>
    private bool VotesForSuccessor =>
        _acceptor.Value?.Configuration.Epoch == 0 && !Lineage.IsNone && _acceptor.Register.Id == SuccessorListId(Lineage.Incarnation);

    /// <summary>
    /// Whether this node's store has stopped voting in the node's register, because it votes to create a successor, or already belongs to one.
    /// </summary>
    private bool HasLeftRegister => VotesForSuccessor || (!Lineage.IsNone && _acceptor.Value is { } held
        && (held.Configuration.Epoch == 0 ? _acceptor.PreviousValue?.Lineage.Incarnation == Lineage.Incarnation : held.Lineage.Succeeds(Lineage)));

    /// <summary>
    /// Gets this node's latest copy of a register, and the ballot of that copy. The copy may have been accepted here without being chosen by a majority.
    /// </summary>
    private (RegisterValue? Value, Ballot Ballot) GetLatestCopy(Guid incarnation)
    {
        (RegisterValue? Value, Ballot Ballot) best = default;
        ReadOnlySpan<(RegisterValue? Value, Ballot Ballot)> all =
        [
            (_acceptor.Value, _acceptor.AcceptedBallot),
            (_acceptor.PreviousValue, _acceptor.PreviousBallot),
            (_acceptor.Staged, _acceptor.StagedBallot),
            (_proposer.Chosen, _proposer.ChosenBallot),
            (_client.Known, _client.KnownBallot),
        ];
        foreach (var (value, ballot) in all)
        {
            if (value is { Configuration.Epoch: > 0 } && value.Lineage.Incarnation == incarnation
                && (best.Value is null || Rank(value, ballot).CompareTo(Rank(best.Value, best.Ballot)) > 0))
            {
                best = (value, ballot);
            }
        }

        return best;

        static (long Epoch, Ballot Ballot, long Revision) Rank(RegisterValue value, Ballot ballot) =>
            (value.Configuration.Epoch, ballot, value.Position.Revision);
    }

    private Guid SuccessorListId(Guid parent) => Bootstrap.ListOf(_setup, parent)?.Id ?? Guid.Empty;

    /// <summary>Describes this node's copy of a register.</summary>
    private RegisterCopy DescribeCopy(long now, Guid incarnation, bool withValue)
    {
        var (held, ballot) = GetLatestCopy(incarnation);
        var configuration = Lineage.Incarnation == incarnation ? Configuration : held?.Configuration;
        return new RegisterCopy(
            held?.GetRegisterId(default) ?? default,
            ballot,
            held?.Position ?? Position.None,
            Math.Max(_maxHeight, held?.State.Height ?? 0),
            TimeSpan.FromTicks(Math.Max(now - _currentCopySince, 0)),
            configuration,
            withValue ? held : null)
        {
            From = _setup.Acceptor,
        };
    }

    private void OnCopyRequest(long now, NodeInstance from, RegisterCopyRequest copyRequest) =>
        _outbox.Replies.Add(
            new GatedReply(from, DescribeCopy(now, copyRequest.Register.Id, copyRequest.WantsValue) with { Tag = copyRequest.Tag }, null, null));

    private void OnRegisterCopy(long now, RegisterCopy copy)
    {
        foreach (var search in new[] { _copySearch, _survey?.Search })
        {
            if (search?.OnReply(copy) == true && search.Incarnation == Lineage.Incarnation && copy.Configuration is { } configuration)
            {
                Follow(now, Lineage, configuration, _peers.GetValueOrDefault(copy.From.Node)); // a later epoch may still have its majority
            }
        }

        _nextCheck = Math.Min(_nextCheck, now);
    }

    /// <summary>
    /// Checks whether the register is lost. Every node runs this check, and announces the voters if it suspects a loss. Bootstrap nodes that restarted rely
    /// on that, because they may have forgotten which stores were voters.
    /// </summary>
    private void CheckForLoss(long now)
    {
        if (Configuration is not { } configuration || Lineage.IsNone)
        {
            return;
        }

        // If this store has voted for a successor, the loss counts as final without further proof. That holds only for the epoch that the store left, and
        // only while no majority is present.
        var hasVotedForSuccessor = VotesForSuccessor && _acceptor.PreviousValue is { } before && before.Lineage.Incarnation == Lineage.Incarnation
            && before.Configuration.Epoch == configuration.Epoch && !IsQuorate;
        var loss = QuorumLoss.Assess(configuration, Lineage.Incarnation, _setup.Acceptor, _peers);
        if (_lossMonitor.Update(now, Lineage.Incarnation, loss, hasVotedForSuccessor))
        {
            _outbox.Events.Add(new AgreementEvent(AgreementEventKind.Lost, $"{Lineage}, {configuration}, lost stores {string.Join(", ", loss.Lost)}"));
        }

        if (!_lossMonitor.IsFinal)
        {
            (_successorBootstrap, _copySearch) = (null, null);
            return;
        }

        _successorBootstrap ??= new Bootstrap(_setup, _setup.BootstrapTiming, Lineage);
    }

    private void CheckForSuccessor(long now)
    {
        if (_successorBootstrap is not { } successorBootstrap)
        {
            return;
        }

        var isBound = successorBootstrap.List is { } bootstrapNodes && _acceptor.Register == new RegisterId(bootstrapNodes.Id, 0);
        var step = successorBootstrap.Update(now, _peers.Values, isBound, out var voters, _proposer.IsReconfiguring);
        _copySearch = step == BootstrapStep.Create ? _copySearch : null; // search again later, when more members may be present
        switch (step)
        {
            case BootstrapStep.Bind when _voterSelection.OffersVote
                && !(MayVoteForSuccessor && TryBind(now, successorBootstrap.List!, successorBootstrap.OwnVoterId, Lineage)):
                successorBootstrap.Refuse("it has already voted on another list of bootstrap nodes, whose successor may still be created");
                break;
            case BootstrapStep.Create when !_proposer.IsReconfiguring && isBound && _voterSelection.OffersVote:
                _copySearch ??= new RegisterCopySearch(
                    Lineage.Incarnation, ++_lastSearchTag, _setup.SuccessionTiming, DescribeCopy(now, Lineage.Incarnation, withValue: true));
                if (_copySearch.Update(now, _peers.Values, _outbox.Requests, fetch: true) is { } best)
                {
                    _proposer.Follow(now, _acceptor.Register, _acceptor.Value!.Configuration, null); // the proposer may still be following the lost register
                    _proposer.CreateRegister(
                        now, CreateSuccessorLineage(), voters, CreateSuccessorContent(best, _copySearch.Height), successorBootstrap.RequiredCount);
                    _copySearch = null; // a retry searches again, and so includes members that have come back
                }

                break;
        }
    }

    /// <summary>
    /// Whether this store may vote for a successor. To do so, the store must leave its current bootstrap list, if any, and never return, because it forgets
    /// its promises for that list. A store that has made promises therefore leaves only a list whose work is finished: one that created the lost register or
    /// a predecessor.
    /// </summary>
    private bool MayVoteForSuccessor => _acceptor.Value is null || _acceptor.Register.Epoch > 0
        || (_acceptor.PromisedBallot == Ballot.None && _recovery is null)
        || _acceptor.Register.Id == _bootstrap.List?.Id
        || (Lineage.Parent != Guid.Empty && _acceptor.Register.Id == SuccessorListId(Lineage.Parent));

    private Lineage CreateSuccessorLineage() => new(NextGuid(), Lineage.Incarnation, Lineage.Ordinal + 1);

    private SuccessorContent CreateSuccessorContent(RegisterCopy best, long height)
    {
        var state = best.Value?.State ?? _setup.Format.Empty;
        return new SuccessorContent(
            best.Value?.Sessions ?? Sessions.None,
            state.CreateSuccessorChange(height),
            best.Value is null ? "an empty state" : $"copy {best.Position} of epoch {best.Register.Epoch}, held by {best.From}",
            best.Value?.Forgotten ?? 0);
    }

    private bool TryBind(long now, BootstrapList list, AcceptorId voter, Lineage lost)
    {
        if (_acceptor.Bind(list.Id, voter, RegisterValue.CreateInitial(list.Configuration, _setup.Format.Empty), lost) is not { } record)
        {
            return false;
        }

        _outbox.Replies.Add(new GatedReply(default, null, record, _acceptor.CreateCheckpoint()));
        FollowAcceptor(now);
        _nextCheck = now;
        return true;
    }

    /// <summary>Whether a majority of the voters is present and serves this node's register.</summary>
    private bool IsQuorate =>
        Configuration is { } configuration && !Lineage.IsNone
            && QuorumLoss.IsQuorate(configuration, Lineage, HasStoreFailed || HasLeftRegister ? default : _setup.Acceptor, _peers);

    /// <summary>
    /// Decides whether to switch to another register. A node stays with its register while that register has a majority. Otherwise it switches to a
    /// successor, or to an unrelated register if <see cref="WouldAdopt"/> allows it. Two successors of one register never merge.
    /// </summary>
    /// <returns>True if the node should switch. In that case, this method has logged the switch, and ended any survey or bootstrap of a successor.</returns>
    private bool TryPrepareSwitch(Lineage lineage, Configuration configuration, AgreementPeer? source)
    {
        var succeeds = lineage.Succeeds(Lineage);
        if (WouldFollow(lineage) || WouldAdopt(lineage, configuration))
        {
            _outbox.Events.Add(new AgreementEvent(succeeds ? AgreementEventKind.Superseded : AgreementEventKind.Adopted, $"old {Lineage}, new {lineage}"));
            (_successorBootstrap, _copySearch) = (null, null);
            AbortSurvey($"a successor replaced the {_setup.Name} in the meantime, so try again");
            _lossMonitor.Clear();
            return true;
        }

        var isOlder = lineage.Ordinal < Lineage.Ordinal || lineage.Incarnation == Lineage.Parent;
        if (!isOlder && _reportedRivals.Add(lineage.Incarnation))
        {
            var isSibling = lineage.Parent == Lineage.Parent && lineage.Parent != Guid.Empty;
            _outbox.Events.Add(new AgreementEvent(
                succeeds || isSibling ? AgreementEventKind.RivalSuccessor : AgreementEventKind.ForeignCluster,
                $"{source?.Address.ToString() ?? "this node's store"} has {lineage}, and this node has {Lineage}"));
        }

        return false;
    }

    private bool WouldFollow(Lineage lineage) => lineage.Succeeds(Lineage) && !IsQuorate;

    /// <summary>
    /// Whether this node would adopt a register that is not a successor of its own. The other register must have a majority, and this node's register
    /// must have none. This node must also have no data to lose: it is a client, or it knows its register by gossip only.
    /// </summary>
    private bool WouldAdopt(Lineage lineage, Configuration configuration) =>
        (_setup.IsClient || (Known is null && _acceptor is { Value: null, PreviousValue: null })) && !IsQuorate
            && QuorumLoss.IsQuorate(configuration, lineage, self: default, _peers);

    /// <summary>
    /// Whether this node accepts an install request. A peer cannot make this node leave a register that has a majority, or return to a register that it left
    /// to vote for a successor.
    /// </summary>
    private bool MayInstall(RegisterValue value, NodeId from) =>
        MayStage(value.Lineage)
            || (value.Lineage.Incarnation != Lineage.Incarnation && TryPrepareSwitch(value.Lineage, value.Configuration, _peers.GetValueOrDefault(from)));

    /// <summary>Whether this node would vote in a register.</summary>
    private bool MayStage(Lineage lineage) => lineage.Incarnation == Lineage.Incarnation ? !VotesForSuccessor : WouldFollow(lineage);

    /// <summary>
    /// Describes the register that other members use, if that register has a majority and this node's register does not. Returns null otherwise.
    /// </summary>
    public string? DescribeSupersedingRegister()
    {
        if (Lineage.IsNone || IsQuorate)
        {
            return null;
        }

        var other = _peers.Values.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { Configuration: { } configuration, Lineage: var lineage } }
            && lineage.Incarnation != Lineage.Incarnation && lineage.Ordinal >= Lineage.Ordinal
            && QuorumLoss.IsQuorate(configuration, lineage, self: default, _peers));
        return other is null
            ? null
            : $"{other.Address} and others use the {_setup.Name} {other.Notice!.Lineage}, which has its majority. This node has {Lineage}, which has none.";
    }

    /// <summary>Records when this node got its current copy of the register, and the greatest height (version number) of the state that it has seen.</summary>
    private void RecordCurrentCopy(long now)
    {
        var held = Lineage.IsNone ? null : GetLatestCopy(Lineage.Incarnation).Value;
        if (!ReferenceEquals(held, _currentCopy))
        {
            (_currentCopy, _currentCopySince) = (held, now);
            _maxHeight = Math.Max(_maxHeight, held?.State.Height ?? 0);
        }
    }
}
