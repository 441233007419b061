using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Tracks a proposer's rivals: the other proposers, their ballots, and how long to yield to them. Pure (no I/O or clocks).</summary>
internal sealed class RivalProposers(NodeInstance self, ProposerTiming timing, SeededRandom random)
{
    private ulong _highestRound;
    private TimeSpan _backoff = timing.BackoffMin;

    /// <summary>The coordinator that a client cannot reach, while this proposer bids for that client.</summary>
    private NodeInstance _ousted;

    public NodeInstance Self => self;

    /// <summary>The presumed coordinator: the proposer that this node most recently saw active.</summary>
    public NodeInstance Leader { get; private set; }

    /// <summary>The time at which this node last learned of a round of another proposer.</summary>
    public Instant LeaderSeenAt { get; private set; } = Instant.LongAgo;

    /// <summary>The proposer whose ballot last outbid this one.</summary>
    public NodeInstance Rival { get; private set; }

    /// <summary>The earliest time at which to request promises again.</summary>
    public Instant NotBefore { get; private set; }

    /// <summary>Takes a ballot above all known promises.</summary>
    public Ballot TakeBallot() => new(++_highestRound, self);

    public bool IsOtherActive(Instant now) => Leader != self && LeaderSeenAt + timing.LeaderTimeout > now;

    public void OnPromiseSeen(Instant now, Ballot promised)
    {
        if (promised.Round > _highestRound)
        {
            _highestRound = promised.Round;
            Leader = promised.Proposer;
            LeaderSeenAt = now;
        }
    }

    public void OnOutbid(Ballot promised)
    {
        _highestRound = Math.Max(_highestRound, promised.Round);
        Rival = promised.Proposer;
    }

    /// <summary>Stops yielding to a rival that yields to this proposer. Both would otherwise send the clients to each other until a timeout.</summary>
    public void OnRedirect(NodeId from, NodeInstance to)
    {
        if (from == Leader.Id && to == self)
        {
            Leader = self;
        }
    }

    public void OnTakeover() => _ousted = Leader;

    /// <summary>Whether the bid was lost to the coordinator that it should replace, which had reserved that round. True once for a takeover.</summary>
    public bool TryBidAgain()
    {
        var isLostToOusted = _ousted != default && Rival == _ousted;
        _ousted = default;
        return isLostToOusted;
    }

    public void OnElected() => (Leader, _ousted) = (self, default);

    public void OnChosen() => _backoff = timing.BackoffMin;

    /// <summary>Accepts the rival as the coordinator, and backs off for a random time.</summary>
    public void Yield(Instant now)
    {
        Leader = Rival;
        LeaderSeenAt = now;
        NotBefore = now + random.NextDuration(_backoff) + TimeSpan.FromTicks(1);
        _backoff = TimeSpan.FromTicks(Math.Min(_backoff.Ticks * 2, timing.BackoffMax.Ticks));
    }
}
