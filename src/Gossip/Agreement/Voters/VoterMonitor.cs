namespace Gossip.Agreement;

/// <summary>
/// Keeps the register supplied with working voters and a coordinator. It probes doubtful voters, applies the choice of <see cref="VoterSelection"/>, and
/// makes a voter take over when a coordinator is needed. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterMonitor(AgreementContext context)
{
    /// <summary>The ticket of the requests for a round. No caller waits for their results.</summary>
    public const long InternalTicket = -1;

    private long _coordinatorNeededSince = long.MaxValue;
    private long _takeoverRequestedAt = long.MinValue;

    /// <summary>Asks the voters to remove a node, even if there is no replacement. Returns false if the node is not a voter.</summary>
    public bool RequestRemoval(NodeId node)
    {
        var voters = context.Configuration?.Acceptors ?? [];
        foreach (var removed in voters.Where(voter => voter.Node == node))
        {
            // The coordinator need not be a voter. The voters therefore pass the request on to it.
            context.Outbox.Requests.AddRange(voters.Where(voter => voter != removed)
                .Select(voter => (voter.Node, (AcceptorRequest)new RemoveVoter(removed) { Register = context.Client.Register, To = voter })));
        }

        return context.Configuration?.HasVoterOn(node) == true;
    }

    public void OnRemoveVoter(long now, RemoveVoter removal)
    {
        if (removal.Register != context.Client.Register || context.Configuration?.Contains(removal.Voter) != true)
        {
            return;
        }

        context.Selection.Departures.Remove(removal.Voter.Node, now);
        context.CheckBy(now);
        if (context.IsVoter && context.Proposer.Leader.Id is { IsNone: false } leader && !context.Configuration.HasVoterOn(leader))
        {
            context.Outbox.Requests.Add((leader, removal));
        }
    }

    public void OnEpochChanged()
    {
        _coordinatorNeededSince = long.MaxValue;
        PruneResponses();
    }

    /// <summary>Stops tracking unanswered requests to acceptors that are not voters and cannot become voters.</summary>
    public void PruneResponses() => context.Proposer.Responses.RetainWhere(acceptor =>
        context.Proposer.Configuration?.Contains(acceptor) == true
        || context.Configuration?.Contains(acceptor) == true
        || context.Peers.GetValueOrDefault(acceptor.Node)?.Notice?.ReplicaId == acceptor.ReplicaId);

    public void CheckVoters(long now, Configuration configuration, AgreementNotice ownNotice)
    {
        foreach (var voter in configuration.Acceptors)
        {
            var isInDoubt = context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: false } absent
                ? Departures.NeedsProof(absent)
                : context.Proposer.IsLeading && context.Proposer.Responses.IsSilent(voter, now, context.Setup.VoterTiming.SilenceTimeout / 2);
            if (isInDoubt)
            {
                context.Proposer.Probe(now, voter);
            }
        }

        if (context.Selection.Choose(now, configuration, ownNotice, context.Peers, context.FirstVote.PreferredVoters, context.Proposer.Responses)
            is not { } voters)
        {
            context.Proposer.CancelReconfiguration();
            if (LacksCoordinator(now))
            {
                RequestCoordinator(now, configuration, silent: context.Proposer.Leader.Id);
            }
            else
            {
                _coordinatorNeededSince = long.MaxValue;
            }

            return;
        }

        if (context.IsLeading)
        {
            if (context.Proposer.Register == context.Client.Register && context.Proposer.TryReconfigure(now, voters))
            {
                context.Report(AgreementEventKind.Reconfiguring, AcceptorId.Describe(voters));
            }

            return;
        }

        RequestVoterChange(now, configuration);
    }

    /// <summary>
    /// Requests a round at once if the coordinator is unreachable and the state needs a coordinator, so that another voter takes over. Gossip would report
    /// the coordinator's death only seconds later.
    /// </summary>
    /// <remarks>
    /// Only the first present voter in the list sends the request. It sends no further request until it learns of a coordinator, because the request may
    /// itself go to the unreachable node first, and trigger this method again.
    /// </remarks>
    public void ReplaceCoordinator(long now, NodeId node)
    {
        if (context.IsVoter && !context.IsLeading && node == context.Proposer.Leader.Id && context.Proposer.LeaderSeenAt > _takeoverRequestedAt
            && context.Acceptor.Value?.State is { } state && context.Setup.Maintenance?.CoordinatorTimeout(state) is not null
            && context.Configuration!.Acceptors.TakeWhile(voter => voter != context.Setup.Acceptor)
                .All(voter => voter.Node == node || context.Peers.GetValueOrDefault(voter.Node)?.IsPresent != true))
        {
            _takeoverRequestedAt = now;
            context.Client.Change(now, InternalTicket, default, now + context.Setup.VoterTiming.Period.Ticks);
        }
    }

    /// <summary>
    /// Whether the state needs a coordinator, for example to expire leases, and there may be none. That is the case if the last coordinator is absent, or
    /// this voter has not seen a round for a long time.
    /// </summary>
    private bool LacksCoordinator(long now) =>
        !context.IsLeading && context.Acceptor.Value?.State is { } state && context.Setup.Maintenance?.CoordinatorTimeout(state) is { } timeout
        && (context.Proposer.LeaderSeenAt + timeout.Ticks < now || context.Peers.GetValueOrDefault(context.Proposer.Leader.Id) is { IsPresent: false });

    /// <summary>
    /// Makes sure that there is a coordinator, because only that node can change the voters. Each takeover begins the change again. So all voters ask the
    /// same node, with one request at a time. Otherwise slow voters would outbid each other until they have to stop.
    /// </summary>
    private void RequestVoterChange(long now, Configuration configuration)
    {
        var last = context.Proposer.Leader.Id;
        var isLastPresent = !last.IsNone && context.IsPresent(last);
        var isAtWork = isLastPresent && context.Proposer.IsOtherActive(now);
        if (!IsOwnTurn(now, configuration, silent: default) || isAtWork)
        {
            return;
        }

        var firstPresent = configuration.Acceptors.Select(static voter => voter.Node).FirstOrDefault(context.IsPresent);
        context.Client.RequestRound(now, InternalTicket, isLastPresent ? last : firstPresent);
    }

    /// <summary>Requests a round, which makes a voter take over if the coordinator <paramref name="silent"/> does not answer.</summary>
    private void RequestCoordinator(long now, Configuration configuration, NodeId silent)
    {
        if (!IsOwnTurn(now, configuration, silent))
        {
            return;
        }

        if (context.Peers.GetValueOrDefault(silent) is { IsPresent: true })
        {
            context.Client.Probe(now, InternalTicket, silent);
        }
        else
        {
            context.Client.Change(now, InternalTicket, default, now + context.Setup.VoterTiming.Period.Ticks);
        }
    }

    /// <summary>
    /// Records that a coordinator is needed, and returns whether this node should ask for one. The first present voter in the list asks at once, and each
    /// later voter waits a little longer. A coordinator that has gone silent (<paramref name="silent"/>) is skipped in that list.
    /// </summary>
    private bool IsOwnTurn(long now, Configuration configuration, NodeId silent)
    {
        _coordinatorNeededSince = Math.Min(_coordinatorNeededSince, now);
        var rank = context.Selection.IsLeaving ? 0 : configuration.Acceptors.TakeWhile(voter => voter != context.Setup.Acceptor)
            .Count(voter => voter.Node != silent && context.Peers.GetValueOrDefault(voter.Node)?.IsPresent == true);
        return now - _coordinatorNeededSince >= rank * context.Setup.VoterTiming.Period.Ticks * 2;
    }
}
