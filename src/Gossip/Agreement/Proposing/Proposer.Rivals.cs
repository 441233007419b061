namespace Gossip.Agreement;

/// <content>Handles rivals: other proposers with higher ballots.</content>
internal sealed partial class Proposer
{
    private readonly HashSet<NodeId> _unreachable = [];
    private NodeInstance _rival;

    /// <summary>Handles a node that cannot be reached. Once any acceptor has refused the ballot, the proposer does not wait for that node's answer.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        _now = now;
        if (_phase is Phase.Preparing or Phase.Accepting)
        {
            _unreachable.Add(node);
            HandleRejection();
            Advance();
        }
    }

    private void OnRejected(Rejected rejected)
    {
        if (rejected.Ballot != _ballot || rejected.Promised <= _ballot)
        {
            return;
        }

        _highestRound = Math.Max(_highestRound, rejected.Promised.Round);
        _rival = rejected.Promised.Proposer;
        _votes.Refuse(rejected.From);
        HandleRejection();
    }

    /// <summary>
    /// Decides how to react when an acceptor has rejected the ballot. In phase 1, the proposer outbids an unreachable rival at once, because yielding would
    /// leave no coordinator. Otherwise it yields if its ballot cannot win a majority, or if all acceptors that have not answered are unreachable.
    /// </summary>
    private void HandleRejection()
    {
        if (!_votes.HasRejections)
        {
            return;
        }

        if (_phase == Phase.Preparing && _unreachable.Contains(_rival.Id))
        {
            BeginPrepare();
        }
        else if (_votes.IsLost || _votes.Missing.All(acceptor => _unreachable.Contains(acceptor.Node)))
        {
            StepDown();
        }
    }

    /// <summary>Steps down in favour of the proposer with the higher ballot.</summary>
    private void StepDown()
    {
        _leader = _rival;
        _leaderSeenAt = _now;
        _notBefore = _now + random.NextTicks(_backoff.Ticks) + 1;
        _backoff = TimeSpan.FromTicks(Math.Min(_backoff.Ticks * 2, timing.BackoffMax.Ticks));
        StopProposing();
        RedirectClients(_leader);
        EndReconfiguration(succeeded: null);
    }

    /// <summary>Redirects the waiting clients to another proposer.</summary>
    private void RedirectClients(NodeInstance leader)
    {
        foreach (var submission in _round.Concat(_waiting))
        {
            outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, Verdict.NotLeader, Leader: leader));
        }

        _round.Clear();
        _waiting.Clear();
    }
}
