using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Tells a slow link from a failed node. While an answer is late, its node gets a <see cref="Heartbeat"/>, which can overtake large frames. The replies keep
/// clients from replacing a coordinator that is sending a large round, and show which changes were lost. Pure (no I/O or clocks).
/// </summary>
internal sealed class Heartbeats(PaxosContext context, ProposalHandler proposals, ResendFilter repeats, SlowLeaderDetector slowness)
{
    /// <summary>The unanswered heartbeats from which a link counts as stalled. They outlast one retransmission, and the longest supported round trip.</summary>
    private const int StalledAfter = 2;

    /// <summary>The wait from which an answer is late, and the interval of the heartbeats. Four fit into <see cref="ClientTiming.TakeoverTimeout"/>.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(150);

    /// <summary>When the voters whose votes are missing have last replied.</summary>
    private readonly Dictionary<NodeId, Instant> _repliedAt = [];

    /// <summary>The heartbeats that each late node was sent since its last reply on the ordinary connection.</summary>
    private Dictionary<NodeId, int> _unanswered = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Sends the heartbeats that are due.</summary>
    public void Update(Instant now)
    {
        if (context.Client.WaitingCount == 0 && !context.Proposer.AwaitsVotes)
        {
            NextDeadline = Instant.Never;
            _repliedAt.Clear();
            _unanswered.Clear();
        }
        else if (NextDeadline == Instant.Never)
        {
            NextDeadline = now + Period;
        }
        else if (now >= NextDeadline)
        {
            NextDeadline = now + Period;
            Send(now);
        }
    }

    public void OnHeartbeat(Instant now, NodeInstance from, Heartbeat heartbeat)
    {
        var (first, last) = proposals.FindHeld(from);
        var stalledFor = now - GetProgressTime(now);
        var reply = new HeartbeatReply(heartbeat.HasOvertaken, stalledFor, first, last)
        {
            From = context.Setup.Acceptor,
            Tag = heartbeat.Tag,
            HasSlowRounds = slowness.HasSlowRounds(now),
            PromisedRound = context.Acceptor.PromisedBallot.Round,
        };
        context.Outbox.Replies.Add(new DurableReply(from, reply, null, null));
    }

    public void OnReply(Instant now, NodeId from, HeartbeatReply reply)
    {
        if (context.Proposer.AwaitedNodes.Contains(from))
        {
            _repliedAt[from] = now;
        }

        if (!reply.HasOvertaken)
        {
            _unanswered.Remove(from);
            context.Proposer.OnLinkEmpty(now, from);
        }

        context.Client.OnHeartbeatReply(now, from, reply);
        slowness.OnHeartbeatReply(now, from, reply);
    }

    private void Send(Instant now)
    {
        var late = context.Client.FindAwaitedNodes(since: now - Period);
        if (context.Proposer.PhaseBeganAt <= now - Period)
        {
            late = late.Concat(context.Proposer.AwaitedNodes);
        }

        _unanswered = late.Distinct().Where(context.IsPresent).ToDictionary(static node => node, node => _unanswered.GetValueOrDefault(node) + 1);
        foreach (var (node, count) in _unanswered)
        {
            context.Outbox.Requests.Add((node, new Heartbeat { Tag = (ulong)now.Ticks, IsLinkStalled = count > StalledAfter }));
        }
    }

    /// <summary>
    /// A phase makes progress while a majority replies, but only for as long as its bytes can explain the wait. Otherwise another voter may do better.
    /// </summary>
    private Instant GetProgressTime(Instant now)
    {
        var proposer = context.Proposer;
        var awaited = proposer.AwaitedNodes.ToList();
        if (awaited.Count == 0)
        {
            return now;
        }

        var firstRepliesDueAt = proposer.PhaseBeganAt + (2 * Period);
        var majorityRepliedAt = awaited.Select(node => _repliedAt.GetValueOrDefault(node)).OrderDescending().ElementAtOrDefault(proposer.VotesLacking - 1);
        var transferEndsBy = proposer.PhaseBeganAt + SlowLinkLimits.GetAllowance(awaited.Max(repeats.GetUnansweredBytes));
        return Instant.Min(Instant.Max(majorityRepliedAt, firstRepliesDueAt), Instant.Min(transferEndsBy, now));
    }
}
