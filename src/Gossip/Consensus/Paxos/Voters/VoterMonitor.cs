using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Replaces failed voters. It probes those that may have failed, and has the coordinator apply the choice of <see cref="VoterSelection"/>. Pure.
/// </summary>
internal sealed class VoterMonitor(PaxosContext context)
{
    private readonly CoordinatorTakeover _takeover = new(context);

    /// <summary>Asks the voters to remove a node, even if there is no replacement. Returns false if the node is not a voter.</summary>
    public bool RequestRemoval(NodeId node)
    {
        var voters = context.Configuration?.Acceptors ?? [];
        foreach (var removed in voters.Where(voter => voter.Node == node))
        {
            foreach (var voter in voters.Where(voter => voter != removed))
            {
                context.Outbox.Requests.Add((voter.Node, new RemoveVoter(removed) { Register = context.Client.Register, To = voter }));
            }
        }

        return context.Configuration?.HasVoterOn(node) == true;
    }

    public void OnRemoveVoter(Instant now, RemoveVoter removal)
    {
        if (removal.Register != context.Client.Register || context.Configuration?.Contains(removal.Voter) != true)
        {
            return;
        }

        context.Selection.DepartureTracker.Remove(removal.Voter.Node, now);
        context.CheckBy(now);

        // Only the voters have received the request, and the coordinator need not be one of them.
        if (context.IsVoter && context.Proposer.Leader.Id is { IsNone: false } leader && !context.Configuration.HasVoterOn(leader))
        {
            context.Outbox.Requests.Add((leader, removal));
        }
    }

    public void OnEpochChanged()
    {
        _takeover.OnEpochChanged();
        PruneResponses();
    }

    public void OnUnreachable(Instant now, NodeId node) => _takeover.OnUnreachable(now, node);

    /// <summary>Forgets what would make returning members look failed: the requests that they missed, and that they ran with other storage.</summary>
    /// <param name="view">The new view, before it replaces <see cref="PaxosContext.Peers"/>.</param>
    public void ResetReturningPeers(List<PaxosPeer> view)
    {
        foreach (var peer in view)
        {
            if (peer is not { IsPresent: true, Announcement: { } announcement })
            {
                continue;
            }

            var acceptor = new AcceptorId(peer.Id, announcement.ReplicaId);
            var before = context.Peers.GetValueOrDefault(peer.Id);
            if (before is not { IsPresent: true, Announcement: not null })
            {
                context.Proposer.Responses.OnReply(acceptor);
            }

            if (before?.Announcement is not { } earlier || earlier.ReplicaId != announcement.ReplicaId || earlier.OpenCount != announcement.OpenCount)
            {
                context.Selection.OnStorageOpened(acceptor);
            }
        }
    }

    /// <summary>Stops tracking unanswered requests to acceptors that are not voters and cannot become voters.</summary>
    public void PruneResponses() => context.Proposer.Responses.RetainWhere(acceptor =>
        context.Proposer.Configuration?.Contains(acceptor) == true
        || context.Configuration?.Contains(acceptor) == true
        || context.Peers.GetValueOrDefault(acceptor.Node)?.Announcement?.ReplicaId == acceptor.ReplicaId);

    public void CheckVoters(Instant now, Configuration configuration, PaxosAnnouncement ownAnnouncement)
    {
        foreach (var voter in configuration.Acceptors)
        {
            if (NeedsProbe(now, voter))
            {
                context.Proposer.Probe(now, voter);
            }
        }

        context.Proposer.CheckLags(now, voter => voter == context.Setup.Acceptor || QuorumLoss.Serves(voter, context.HistoryId, context.Peers));
        var choice =
            context.Selection.Choose(now, configuration, ownAnnouncement, context.Peers, context.FirstVote.PreferredVoters, context.Proposer.Responses);
        if (choice is not { } voters)
        {
            context.Proposer.CancelReconfiguration();
            _takeover.EnsureForMaintenance(now, configuration);
        }
        else if (!context.IsLeading)
        {
            _takeover.EnsureForVoterChange(now, configuration);
        }
        else if (!context.IsMajorityPresent)
        {
            // A proposed seal cannot be taken back. It would be chosen whenever the majority returns, even if its voters have ended by then.
            context.Proposer.CancelReconfiguration();
        }
        else if (context.Proposer.Register == context.Client.Register && context.Proposer.TryReconfigure(now, voters))
        {
            context.Report(PaxosEventKind.Reconfiguring, AcceptorId.Describe(voters));
        }
    }

    private bool NeedsProbe(Instant now, AcceptorId voter)
    {
        if (context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: false } absent)
        {
            return DepartureTracker.NeedsProof(absent);
        }

        return context.Proposer.IsLeading && context.Proposer.Responses.IsSilent(voter, now, context.Setup.VoterTiming.SilenceTimeout / 2);
    }
}
