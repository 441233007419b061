using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Makes a voter take over as the coordinator (the leading proposer) when one is needed although no caller writes: to change the voters, or to expire
/// leases. It does so by requesting a round without changes. Pure (no I/O or clocks).
/// </summary>
internal sealed class CoordinatorTakeover(PaxosContext context)
{
    /// <summary>The ticket of the requests for a round. No caller waits for their results.</summary>
    public static readonly Ticket InternalTicket = new(-1);

    private Instant _neededSince = Instant.Never;
    private Instant _requestedAt = Instant.LongAgo;

    /// <summary>How long the state may go without a round, or null if it needs no coordinator.</summary>
    private TimeSpan? CoordinatorTimeout => context.Acceptor.Value?.State is { } state ? context.Setup.Maintenance?.CoordinatorTimeout(state) : null;

    public void OnEpochChanged() => _neededSince = Instant.Never;

    /// <summary>
    /// Requests a round at once if the coordinator is unreachable and the state needs one. Gossip would report the coordinator's death only seconds later.
    /// </summary>
    public void OnUnreachable(Instant now, NodeId node)
    {
        if (!context.IsVoter || context.IsLeading || node != context.Proposer.Leader.Id)
        {
            return;
        }

        // The request may itself go to the unreachable node first, and so lead here again. It is not repeated until a coordinator has been seen.
        var hasRequested = _requestedAt >= context.Proposer.LeaderSeenAt;
        if (!hasRequested && CoordinatorTimeout is not null && CountVotersAhead(context.Configuration!, skipped: node) == 0)
        {
            _requestedAt = now;
            SubmitEmptyChange(now);
        }
    }

    /// <summary>Requests a round if the state needs a coordinator, and the last one is absent or has been silent for too long.</summary>
    public void EnsureForMaintenance(Instant now, Configuration configuration)
    {
        if (!LacksCoordinator(now))
        {
            _neededSince = Instant.Never;
            return;
        }

        var last = context.Proposer.Leader.Id;
        _neededSince = Instant.Min(_neededSince, now);
        if (!HasWaitedForOthers(now, configuration, skipped: last))
        {
            return;
        }

        if (context.IsPeerPresent(last))
        {
            context.Client.Probe(now, InternalTicket, last);
        }
        else
        {
            SubmitEmptyChange(now);
        }
    }

    /// <summary>
    /// Makes sure that there is a coordinator, because only that node can change the voters. Each takeover begins the change again. So all voters ask the
    /// same node, with one request at a time. Otherwise slow voters would preempt each other's ballots until they have to stop.
    /// </summary>
    public void EnsureForVoterChange(Instant now, Configuration configuration)
    {
        var last = context.Proposer.Leader.Id;
        var isLastPresent = !last.IsNone && context.IsPresent(last);
        var isLastActive = isLastPresent && context.Proposer.IsOtherActive(now);
        _neededSince = Instant.Min(_neededSince, now);
        if (isLastActive || !HasWaitedForOthers(now, configuration, skipped: default))
        {
            return;
        }

        var firstPresent = configuration.Acceptors.Select(static voter => voter.Node).FirstOrDefault(context.IsPresent);
        context.Client.RequestRound(now, InternalTicket, isLastPresent ? last : firstPresent);
    }

    private bool LacksCoordinator(Instant now)
    {
        if (context.IsLeading || CoordinatorTimeout is not { } timeout)
        {
            return false;
        }

        var isSilent = context.Proposer.LeaderSeenAt + timeout < now;
        return isSilent || context.Peers.GetValueOrDefault(context.Proposer.Leader.Id) is { IsPresent: false };
    }

    /// <summary>Staggers the requests: the first present voter asks at once, and each later one waits longer. A stopping node has no time to wait.</summary>
    private bool HasWaitedForOthers(Instant now, Configuration configuration, NodeId skipped)
    {
        var rank = context.Selection.IsLeaving ? 0 : CountVotersAhead(configuration, skipped);
        return now - _neededSince >= rank * context.Setup.VoterTiming.Period * 2;
    }

    private int CountVotersAhead(Configuration configuration, NodeId skipped) => configuration.Acceptors
        .TakeWhile(voter => voter != context.Setup.Acceptor)
        .Count(voter => voter.Node != skipped && context.IsPeerPresent(voter.Node));

    private void SubmitEmptyChange(Instant now) => context.Client.Change(now, InternalTicket, default, now + context.Setup.VoterTiming.Period);
}
