namespace Gossip.Caching;

/// <summary>
/// Chooses the successor of one table among its seats, by single-decree Paxos (Lamport, "Paxos Made Simple"). Its messages are fields of
/// <see cref="NodeStatus"/>. It needs no disk, because a seat ends with its process.
/// </summary>
internal sealed class TableVote(Council council)
{
    private long _ownBallot;
    private int _idleBeats;
    private Proposal? _offer;

    public Council Council => council;

    public long Promised { get; private set; }

    public Proposal? Proposed { get; private set; }

    public Proposal? Accepted { get; private set; }

    public void OnBeat() => _idleBeats = Math.Min(_idleBeats + 1, CacheTiming.HopelessBeats);

    /// <summary>Grants end with the first acceptance, so no lease of a table begins after its successor was chosen.</summary>
    public bool MayGrant(ulong seatId) => Accepted is null && council.Table.Has(seatId) && _offer?.Table.Has(seatId) != false;

    /// <summary>Acts on the latest statuses. Returns the next table once it is chosen.</summary>
    /// <param name="now">This node's clock.</param>
    /// <param name="plan">Gives the table that this node wants next, or null.</param>
    public PartitionTable? Step(TimeSpan now, Func<PartitionTable?> plan)
    {
        var statuses = council.Statuses.ToList();
        statuses.ForEach(status => Promise(status.Promised));

        // Each further ballot gets more time, so two coordinators cannot outbid each other for ever.
        var round = Promised / PartitionTable.MaxSeats;

        // A plan from the first statuses under a new table may be void once the rest arrives. The vote would end in an equal table, and so would the next one.
        var isInformed = _idleBeats > 0 || statuses.Count == council.Table.Seats.Length - 1;
        if (council.IsCoordinator
            && (Promised == 0 ? isInformed && plan() is not null : Promised != _ownBallot && _idleBeats >= CacheTiming.ShortBeats + round))
        {
            Promise(_ownBallot = ((round + 1) * PartitionTable.MaxSeats) + council.Own.Slot);
        }

        if (Promised == 0)
        {
            return null;
        }

        if (Promised == _ownBallot && Proposed is null && council.IsQuorum(council.Own.Bit | council.Saying(status => status.Promised == Promised)))
        {
            var earlier = statuses.Select(static status => status.Accepted).Append(Accepted).OfType<Proposal>().MaxBy(static proposal => proposal.Ballot);
            Proposed = (earlier?.Table ?? Succeed(plan())) is { } next ? new(Promised, next) : null;
        }

        _offer ??= Proposed ?? statuses.Select(static status => status.Proposed ?? status.Accepted).FirstOrDefault(proposal => proposal?.Ballot == Promised);
        if (_offer is { } offer && (council.Table.Where(seat => !offer.Table.Has(seat.Id)) & MayHaveLease(now)) == 0)
        {
            Accepted = offer;
        }

        return Accepted is { } accepted && council.IsQuorum(council.Own.Bit | council.Saying(status => status.Accepted?.Ballot == accepted.Ballot))
            ? accepted.Table
            : null;
    }

    private ulong MayHaveLease(TimeSpan now) => council.Others(peer => now - peer.GrantedAt < CacheTiming.LeaseWait) & ~council.Released;

    /// <summary>A majority ends a vote that has lost its reason with an equal table. Two halves must not, or each would wait for the other to follow.</summary>
    private PartitionTable? Succeed(PartitionTable? plan) =>
        plan is null && !council.IsMajority(council.Own.Bit | council.Saying(status => status.Promised == Promised))
            ? null
            : (plan ?? council.Table) with { Number = council.Table.Number + 1, Id = KeySpace.Mix(council.Table.Id + (ulong)Promised) | 1 };

    private void Promise(long ballot)
    {
        if (ballot > Promised)
        {
            (Promised, Proposed, _offer, _idleBeats) = (ballot, null, null, 0);
        }
    }
}
