using System.Globalization;

namespace Gossip.Agreement;

/// <content>
/// Manual recovery, in which an operator decides to continue without the unreachable voters. A survey collects the members' copies of the register. A
/// recovery then creates a successor, a new register that starts from the latest copy.
/// </content>
internal sealed partial class AgreementEngine
{
    private (long Ticket, RegisterCopySearch Search, bool Recovers)? _survey;
    private (BootstrapList List, Lineage Child, SuccessorContent Content)? _recovery;

    /// <summary>Asks all members for their copies of the register. The result is added to <see cref="AgreementOutbox.Surveys"/>.</summary>
    public void Survey(long now, long ticket) => Survey(now, ticket, recovers: false);

    /// <summary>
    /// Creates a successor of the register on this node alone, from the latest copy that a reachable member has. This needs an operator, because only the
    /// operator can know that the unreachable members will not continue with the old register.
    /// </summary>
    /// <remarks>
    /// The result is added to <see cref="AgreementOutbox.Surveys"/>. The recovery is complete once <see cref="Lineage"/> refers to the successor.
    /// </remarks>
    public void Recover(long now, long ticket) => Survey(now, ticket, recovers: true);

    private void Survey(long now, long ticket, bool recovers)
    {
        var refusal = _survey is not null ? "another survey is running on this node" : GetRefusalReason(now, recovers);
        if (refusal is not null)
        {
            _outbox.Surveys.Add(new RegisterSurvey(ticket, Lineage, [], refusal));
            return;
        }

        _survey = (ticket, new RegisterCopySearch(
            Lineage.Incarnation, ++_lastSearchTag, _setup.SuccessionTiming, DescribeCopy(now, Lineage.Incarnation, withValue: true)), recovers);
        _nextCheck = now;
        ProcessOutput(now);
    }

    /// <summary>Gets the reason why a survey or recovery is currently not possible, or null if it is possible.</summary>
    private string? GetRefusalReason(long now, bool recovers) => Lineage.IsNone ? $"this node does not know of any {_setup.Name} to recover"
        : recovers && !_voterSelection.OffersVote ? $"this node does not vote, or its store failed: recover the {_setup.Name} on a node that votes"
        : recovers && IsQuorate ? "a majority of the voters is present, so there is nothing to recover"
        : recovers && _lossMonitor.ProvenFor(now) is { } time && time < _setup.SuccessionTiming.RecoveryDelay ? string.Create(
            CultureInfo.InvariantCulture,
            $"a recovery could create a second successor, because the bootstrap nodes are about to create one "
            + $"({(_lossMonitor.IsFinal ? WaitReason : _lossMonitor.WaitReason)}); "
            + $"try again in {(_setup.SuccessionTiming.RecoveryDelay - time).TotalSeconds:0} s")
        : null;

    private void CheckSurvey(long now)
    {
        if (_survey is not { } survey)
        {
            return;
        }

        var best = survey.Search.Update(now, _peers.Values, _outbox.Requests, survey.Recovers);
        if (!survey.Search.IsSurveyComplete || (survey.Recovers && best is null))
        {
            return;
        }

        if (GetRefusalReason(now, survey.Recovers) is { } refusal)
        {
            AbortSurvey(refusal); // missing voters may have come back during the survey
            return;
        }

        if (best is { Value: null })
        {
            AbortSurvey(
                $"no reachable member has a copy of the {_setup.Name}, so a recovery would create an empty one: "
                + "start the members that have a copy, or stop all nodes and start a new cluster");
            return;
        }

        if (best is not null && !TryRecoverAlone(now, CreateSuccessorContent(best, survey.Search.Height)))
        {
            AbortSurvey($"this node's store belongs to a different {_setup.Name}: run the recovery on another node");
            return;
        }

        _survey = null;
        _outbox.Surveys.Add(new RegisterSurvey(survey.Ticket, Lineage, survey.Search.Copies, null));
    }

    /// <summary>Ends the running survey, if any, without a result.</summary>
    private void AbortSurvey(string refusal)
    {
        if (_survey is { } survey)
        {
            _survey = null;
            _outbox.Surveys.Add(new RegisterSurvey(survey.Ticket, Lineage, [], refusal));
        }
    }

    private bool TryRecoverAlone(long now, SuccessorContent content)
    {
        // Each attempt uses a new bootstrap list, so earlier votes of this store cannot block the attempt.
        var list = new BootstrapList(
            _setup.Cluster, [string.Create(CultureInfo.InvariantCulture, $"recovered by {_setup.Acceptor}, {NextGuid():N}")], Lineage.Incarnation);
        if (!TryBind(now, list, list.VoterAt(0), Lineage))
        {
            return false;
        }

        _recovery = (list, CreateSuccessorLineage(), content);
        _outbox.Events.Add(new AgreementEvent(AgreementEventKind.Recovering, $"{Lineage}, starting from {content.Source}"));
        ContinueRecovery(now);
        return true;
    }

    /// <summary>
    /// Continues a recovery. On a slow disk, an attempt may time out before the store has answered. The next attempt creates the same successor, so it does
    /// not matter which attempt succeeds.
    /// </summary>
    private void ContinueRecovery(long now)
    {
        if (_recovery is not { } recovery)
        {
            return;
        }

        if (_acceptor.Register != new RegisterId(recovery.List.Id, 0))
        {
            _recovery = null; // the recovery is complete, or this store joined another register
        }
        else if (!_proposer.IsReconfiguring)
        {
            _proposer.Follow(now, _acceptor.Register, _acceptor.Value!.Configuration, null);
            _proposer.CreateRegister(now, recovery.Child, [_setup.Acceptor], recovery.Content);
        }
    }
}

/// <summary>The result of a survey: the copies of a register that the reachable members have.</summary>
/// <param name="Ticket">The number of the request.</param>
/// <param name="Lineage">The register.</param>
/// <param name="Copies">The copies that the members reported, latest first.</param>
/// <param name="Refusal">The reason why there is no result, or null.</param>
internal sealed record RegisterSurvey(long Ticket, Lineage Lineage, System.Collections.Immutable.ImmutableArray<RegisterCopy> Copies, string? Refusal);
