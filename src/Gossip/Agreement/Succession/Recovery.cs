using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Agreement;

/// <summary>
/// Manual recovery, in which an operator decides to continue without the unreachable voters. A survey collects the members' copies of the register. A
/// recovery then creates a successor, a new register that starts from the latest copy. Pure (no I/O or clocks).
/// </summary>
internal sealed class Recovery(AgreementContext context, EpochFollower follower, LocalCopy localCopy, Succession succession)
{
    private (long Ticket, RegisterCopySearch Search, bool Recovers)? _survey;
    private (BootstrapList List, Lineage Child, SuccessorContent Content)? _recovery;

    /// <summary>The search of the running survey, if any.</summary>
    public RegisterCopySearch? Search => _survey?.Search;

    /// <summary>The bootstrap list of the running recovery, if any. This node is its only voter.</summary>
    public BootstrapList? List => _recovery?.List;

    /// <summary>Starts a survey. Returns false if it was refused.</summary>
    public bool TryBegin(long now, long ticket, bool recovers)
    {
        var refusal = _survey is not null ? "another survey is running on this node" : GetRefusalReason(now, recovers);
        if (refusal is not null)
        {
            context.Outbox.Surveys.Add(new RegisterSurvey(ticket, context.Lineage, [], refusal));
            return false;
        }

        _survey = (ticket, localCopy.BeginSearch(now), recovers);
        context.NextCheck = now;
        return true;
    }

    public void Check(long now)
    {
        CheckSurvey(now);
        ContinueRecovery(now);
    }

    /// <summary>Ends the running survey, if any, without a result.</summary>
    public void AbortSurvey(string refusal)
    {
        if (_survey is { } survey)
        {
            _survey = null;
            context.Outbox.Surveys.Add(new RegisterSurvey(survey.Ticket, context.Lineage, [], refusal));
        }
    }

    /// <summary>Gets the reason why a survey or recovery is currently not possible, or null if it is possible.</summary>
    private string? GetRefusalReason(long now, bool recovers) => context.Lineage.IsNone ? $"this node does not know of any {context.Setup.Name} to recover"
        : recovers && !context.Selection.OffersVote ? $"this node does not vote, or its store failed: recover the {context.Setup.Name} on a node that votes"
        : recovers && context.IsQuorate ? "a majority of the voters is present, so there is nothing to recover"
        : recovers && context.Peers.Values.FirstOrDefault(peer => peer.IsPresent && peer.MayHaveUnopenedCopy(context.Configuration!)) is { } opening
            ? RegisterCopySearch.DescribeAwaited(opening, context.Setup.Name)
        : recovers && succession.Loss.ProvenFor(now) is { } time && time < context.Setup.SuccessionTiming.RecoveryDelay ? string.Create(
            CultureInfo.InvariantCulture,
            $"a recovery could create a second successor, because the bootstrap nodes are about to create one "
            + $"({succession.WaitReason}); "
            + $"try again in {(context.Setup.SuccessionTiming.RecoveryDelay - time).TotalSeconds:0} s")
        : null;

    private void CheckSurvey(long now)
    {
        if (_survey is not { } survey)
        {
            return;
        }

        var best = survey.Search.Update(now, context.Peers.Values, context.Outbox.Requests, survey.Recovers);
        if (survey.Search.Awaited is not null && !survey.Search.IsStalled(now))
        {
            return;
        }

        if (GetRefusalReason(now, survey.Recovers) is { } refusal)
        {
            AbortSurvey(refusal); // missing voters may have come back during the survey
            return;
        }

        if (survey.Recovers && best is null)
        {
            AbortSurvey(survey.Search.Awaited is { } awaited
                ? RegisterCopySearch.DescribeAwaited(awaited, context.Setup.Name)
                : "the member with the latest copy has gone, so try again");
            return;
        }

        if (best is { Value: null })
        {
            AbortSurvey(
                $"no reachable member has a copy of the {context.Setup.Name}, so a recovery would create an empty one: "
                + "start the members that have a copy, or stop all nodes and start a new cluster, in which all of this data is lost");
            return;
        }

        if (best is not null && !TryRecoverAlone(now, succession.CreateSuccessorContent(best, survey.Search.Height)))
        {
            AbortSurvey($"this node's store belongs to a different {context.Setup.Name}: run the recovery on another node");
            return;
        }

        _survey = null;
        context.Outbox.Surveys.Add(new RegisterSurvey(survey.Ticket, context.Lineage, survey.Search.Copies, null));
    }

    private bool TryRecoverAlone(long now, SuccessorContent content)
    {
        // Each attempt uses a new bootstrap list, so earlier votes of this store cannot block the attempt.
        var self = context.Setup.Acceptor;
        var slot = string.Create(CultureInfo.InvariantCulture, $"recovered by {self.Node.Prefix}/{self.Store:N}, {context.Random.NextGuid():N}");
        var list = new BootstrapList(context.Setup.Cluster, [slot], context.Lineage.Incarnation);
        if (!follower.TryBind(now, list, list.VoterAt(0), context.Lineage))
        {
            return false;
        }

        _recovery = (list, succession.CreateSuccessorLineage(), content);
        context.Report(AgreementEventKind.Recovering, $"{context.Lineage}, starting from {content.Source}");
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

        if (context.Acceptor.Register != new RegisterId(recovery.List.Id, 0))
        {
            _recovery = null; // the recovery is complete, or this store joined another register
        }
        else if (!context.Proposer.IsReconfiguring)
        {
            context.Proposer.Follow(now, context.Acceptor.Register, context.Acceptor.Value!.Configuration, null);
            context.Proposer.CreateRegister(now, recovery.Child, [context.Setup.Acceptor], recovery.Content);
        }
    }
}

/// <summary>The result of a survey: the copies of a register that the reachable members have.</summary>
/// <param name="Ticket">The number of the request.</param>
/// <param name="Lineage">The register.</param>
/// <param name="Copies">The copies that the members reported, latest first.</param>
/// <param name="Refusal">The reason why there is no result, or null.</param>
internal sealed record RegisterSurvey(long Ticket, Lineage Lineage, ImmutableArray<RegisterCopy> Copies, string? Refusal);
