namespace Gossip.Caching;

/// <summary>
/// Chooses the successor of one table among its members, by single-decree Paxos (Lamport, "Paxos Made Simple"). Its messages are fields of
/// <see cref="NodeStatus"/>. It needs no disk, because a member ends with its process.
/// </summary>
internal sealed class TableVote(QuorumView quorum)
{
    private long _ownBallot;
    private int _idleHeartbeats;

    /// <summary>The proposal of the promised ballot. This member accepts it once the members that it removes have no lease.</summary>
    private PartitionTableProposal? _pending;

    public QuorumView Quorum => quorum;

    public long Promised { get; private set; }

    public PartitionTableProposal? Proposed { get; private set; }

    public PartitionTableProposal? Accepted { get; private set; }

    /// <summary>A ballot is a round and the slot of its proposer, so no two members use the same ballot.</summary>
    private long Round => Promised / PartitionTable.MaxMembers;

    public void OnHeartbeat() => _idleHeartbeats = Math.Min(_idleHeartbeats + 1, CacheTiming.GiveUpHeartbeats);

    /// <summary>Whether this member may renew the lease of another one, given the set of members that are denied a lease.</summary>
    public bool MayGrantLease(ulong memberId, ulong denied)
    {
        // Grants end with the first acceptance, so no lease of a table begins after its successor was chosen.
        if (Accepted is not null || quorum.Table.Find(memberId) is not { } member)
        {
            return false;
        }

        var isBeingRemoved = _pending is not null && !_pending.Table.Has(memberId);
        return !isBeingRemoved && (member.Bit & denied) == 0;
    }

    /// <summary>Acts on the latest statuses. Returns the next table once it is chosen.</summary>
    /// <param name="now">This node's clock.</param>
    /// <param name="plan">Gives the table that this node wants next, or null.</param>
    public PartitionTable? Step(TimeSpan now, Func<PartitionTable?> plan)
    {
        var statuses = quorum.Statuses.ToList();
        foreach (var status in statuses)
        {
            Promise(status.Promised);
        }

        if (quorum.IsCoordinator && ShouldPrepare(statuses, plan))
        {
            Prepare();
        }

        if (Promised == 0)
        {
            return null;
        }

        var awaitsPromises = Promised == _ownBallot && Proposed is null;
        if (awaitsPromises && quorum.IsQuorum(FindPromisers()))
        {
            Propose(statuses, plan);
        }

        Accept(now, statuses);
        return Learn();
    }

    private bool ShouldPrepare(List<NodeStatus> statuses, Func<PartitionTable?> plan)
    {
        if (Promised != 0)
        {
            // Each further round gets more time, so two coordinators cannot outbid each other for ever.
            return Promised != _ownBallot && _idleHeartbeats >= CacheTiming.GraceHeartbeats + Round;
        }

        // Under a new table, wait for all statuses or a heartbeat. Plans from partial statuses could cause endless votes that change nothing.
        var isInformed = _idleHeartbeats > 0 || statuses.Count == quorum.Table.Members.Length - 1;
        return isInformed && plan() is not null;
    }

    /// <summary>Phase 1a. The other members read the ballot in this member's status.</summary>
    private void Prepare()
    {
        _ownBallot = ((Round + 1) * PartitionTable.MaxMembers) + quorum.Own.Slot;
        Promise(_ownBallot);
    }

    /// <summary>Phase 1b.</summary>
    private void Promise(long ballot)
    {
        if (ballot > Promised)
        {
            Promised = ballot;
            Proposed = null;
            _pending = null;
            _idleHeartbeats = 0;
        }
    }

    /// <summary>Phase 2a. A table that a member has accepted may already be chosen, so it takes the place of this member's plan.</summary>
    private void Propose(List<NodeStatus> statuses, Func<PartitionTable?> plan)
    {
        var accepted = statuses.Select(static status => status.Accepted).Append(Accepted).OfType<PartitionTableProposal>();
        var next = accepted.MaxBy(static proposal => proposal.Ballot)?.Table ?? CreateSuccessor(plan());
        if (next is not null)
        {
            Proposed = new PartitionTableProposal(Promised, next);
        }
    }

    /// <summary>Phase 2b. It waits for the leases of the members that the proposal removes, because they could still serve old values.</summary>
    private void Accept(TimeSpan now, List<NodeStatus> statuses)
    {
        _pending ??= Proposed ?? FindProposal(statuses);
        if (_pending is not { } proposal)
        {
            return;
        }

        var removed = quorum.Table.Where(member => !proposal.Table.Has(member.Id));
        var leased = quorum.Others(peer => now - peer.GrantedAt < CacheTiming.LeaseWait) & ~quorum.Released;
        if ((removed & leased) == 0)
        {
            Accepted = proposal;
        }
    }

    /// <summary>Returns the table that a quorum has accepted, or null.</summary>
    private PartitionTable? Learn()
    {
        if (Accepted is not { } accepted)
        {
            return null;
        }

        var acceptors = quorum.Own.Bit | quorum.Reporting(status => status.Accepted?.Ballot == accepted.Ballot);
        return quorum.IsQuorum(acceptors) ? accepted.Table : null;
    }

    private ulong FindPromisers() => quorum.Own.Bit | quorum.Reporting(status => status.Promised == Promised);

    private PartitionTableProposal? FindProposal(List<NodeStatus> statuses) =>
        statuses.Select(static status => status.Proposed ?? status.Accepted).FirstOrDefault(proposal => proposal?.Ballot == Promised);

    private PartitionTable? CreateSuccessor(PartitionTable? plan)
    {
        // A majority ends a vote that has become needless with an unchanged table. Halves of a split must not, or each would wait for the other to follow.
        if (plan is null && !quorum.IsMajority(FindPromisers()))
        {
            return null;
        }

        var id = CacheKeyPrefixes.Mix(quorum.Table.Id + (ulong)Promised) | 1; // never 0, which stands for no table
        return (plan ?? quorum.Table) with { Number = quorum.Table.Number + 1, Id = id };
    }
}
