using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Replaces a coordinator whose own link is slow, which no timeout would do. The coordinator reports that its rounds keep waiting for the network. A client
/// then asks another voter to take over, if a majority without the coordinator answers quickly. Pure (no I/O or clocks).
/// </summary>
internal sealed class SlowLeaderDetector(PaxosContext context)
{
    /// <summary>The wait for the other votes from which a round is slow. It begins with the coordinator's own vote, so slow disks do not count.</summary>
    private static readonly TimeSpan SlowRound = TimeSpan.FromMilliseconds(75);

    /// <summary>The longest round trip that counts as quick.</summary>
    private static readonly TimeSpan QuickReply = TimeSpan.FromMilliseconds(30);

    /// <summary>The time lost in slow rounds at which they are reported. One round adds at most half, so a lost packet is no reason.</summary>
    private static readonly TimeSpan LostTimeLimit = TimeSpan.FromSeconds(0.9);

    /// <summary>How long a coordinator stays after a takeover. If all links are equally narrow, each takeover only wastes a round.</summary>
    private static readonly TimeSpan MinTerm = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ComparisonInterval = TimeSpan.FromSeconds(1);

    /// <summary>The <see cref="HeartbeatReply.PromisedRound"/> of each voter that has answered the comparison quickly.</summary>
    private readonly Dictionary<NodeId, ulong> _quickVoters = [];
    private (Ballot Ballot, Instant At)? _ownVote;
    private (NodeId Coordinator, Instant At)? _comparison;
    private TimeSpan _lostTime;

    /// <summary>Whether this node is a coordinator that should be compared with the other voters.</summary>
    public bool HasSlowRounds(Instant now) =>
        _lostTime >= LostTimeLimit && context.Proposer is { IsLeading: true, IsReconfiguring: false } && context.Proposer.LeaderSeenAt + MinTerm <= now;

    /// <summary>Handles a vote that the proposer has counted.</summary>
    public void OnVote(Instant now, AcceptorReply reply)
    {
        if (reply is Accepted vote && vote.From == context.Setup.Acceptor)
        {
            _ownVote = (vote.Ballot, now);
        }

        if (_ownVote is { } own && own.Ballot == context.Proposer.ChosenBallot)
        {
            var wait = now - own.At;
            var change = wait >= SlowRound ? TimeSpan.Min(wait, LostTimeLimit / 2) : -SlowRound;
            _lostTime = TimeSpan.Clamp(_lostTime + change, TimeSpan.Zero, 2 * LostTimeLimit);
            _ownVote = null;
        }
    }

    public void OnHeartbeatReply(Instant now, NodeId from, HeartbeatReply reply)
    {
        if (context.Configuration is not { } voters)
        {
            return;
        }

        if (reply.HasSlowRounds && from != context.Setup.Self.Id && !(now - _comparison?.At < ComparisonInterval))
        {
            Compare(now, from, voters);
        }
        else if (IsQuick(now, from, reply) && voters.HasVoterOn(from))
        {
            OnQuickVoter(now, from, reply.PromisedRound, voters);
        }
    }

    private void OnQuickVoter(Instant now, NodeId voter, ulong promisedRound, Configuration voters)
    {
        if (_quickVoters.TryAdd(voter, promisedRound) && _quickVoters.Count == voters.Majority)
        {
            context.Client.RequestTakeover(now, CoordinatorTakeover.InternalTicket, ChooseSuccessor());
        }
    }

    /// <summary>
    /// A voter that lags would bid too low, and then reject the rounds that are still on their way to it. Among the others the lowest id wins, so that
    /// clients rarely ask different voters.
    /// </summary>
    private NodeId ChooseSuccessor()
    {
        var latestRound = _quickVoters.Values.Max();
        return _quickVoters.Where(voter => voter.Value == latestRound).Min(static voter => voter.Key);
    }

    private void Compare(Instant now, NodeId coordinator, Configuration voters)
    {
        _comparison = (coordinator, now);
        _quickVoters.Clear();
        foreach (var voter in voters.Acceptors.Where(voter => voter.Node != coordinator && context.IsPresent(voter.Node)))
        {
            context.Outbox.Requests.Add((voter.Node, new Heartbeat { Tag = (ulong)now.Ticks }));
        }
    }

    private bool IsQuick(Instant now, NodeId from, HeartbeatReply reply)
    {
        if (_comparison is not { } comparison || from == comparison.Coordinator)
        {
            return false;
        }

        return !reply.HasOvertaken && reply.Tag == (ulong)comparison.At.Ticks && now - comparison.At <= QuickReply;
    }
}
