using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Finds out which voters a node hears while its changes are late, and whether those voters see new rounds. It serves the purpose of Raft's pre-vote: a
/// node whose own link is the trouble must not replace a working coordinator. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterPoll(ClientTiming timing, ClientOutbox outbox, IClientNetwork? network)
{
    /// <summary>Each voter's last reply to the running poll, with the poll's age at that time.</summary>
    private readonly Dictionary<NodeId, (TimeSpan Age, ulong Round)> _replies = [];

    /// <summary>When each voter's last silence ended. It outlasts a poll.</summary>
    private readonly Dictionary<NodeId, Instant> _heardSince = [];
    private Instant _beganAt;
    private TimeSpan _pausedFor;
    private ulong _firstRound;

    public bool IsRunning => NextDeadline != Instant.Never;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Whether a voter has promised a further round during this poll. Some coordinator then works, at least for other nodes.</summary>
    public bool SeesRounds { get; private set; }

    /// <summary>Whether a voter can be polled. Any other counts as heard.</summary>
    public bool CanPoll(NodeId voter) => network is not null;

    /// <summary>Begins the poll, or repeats it if that is due.</summary>
    public void Run(Instant now, RegisterId register, Configuration voters)
    {
        if (!IsRunning)
        {
            _beganAt = now;
            _pausedFor = TimeSpan.Zero;
        }
        else if (now < NextDeadline)
        {
            return;
        }

        _pausedFor += GetLatestPause(now);
        NextDeadline = now + timing.Timeout;
        foreach (var voter in voters.Acceptors.Where(voter => CanPoll(voter.Node)))
        {
            outbox.Requests.Add(new Heartbeat { To = voter, Register = register, Tag = (ulong)now.Ticks });
        }
    }

    public void End(Instant now, Configuration voters)
    {
        if (!IsRunning)
        {
            return;
        }

        foreach (var voter in voters.Acceptors.Where(voter => CanPoll(voter.Node) && IsSilent(now, voter.Node)))
        {
            _heardSince[voter.Node] = now;
        }

        foreach (var former in _heardSince.Keys.Where(node => !voters.HasVoterOn(node)))
        {
            _heardSince.Remove(former);
        }

        NextDeadline = Instant.Never;
        SeesRounds = false;
        _replies.Clear();
        _firstRound = 0;
    }

    public void OnReply(Instant now, NodeId voter, HeartbeatReply reply)
    {
        if (!IsRunning || !CanPoll(voter))
        {
            return;
        }

        if (IsSilent(now, voter))
        {
            _heardSince[voter] = now;
        }

        if (_replies.ContainsKey(voter))
        {
            SeesRounds |= reply.PromisedRound > _firstRound;
        }
        else
        {
            _firstRound = Math.Max(_firstRound, reply.PromisedRound);
        }

        _replies[voter] = (GetAge(now), reply.PromisedRound);
    }

    public bool Hears(Instant now, NodeId voter) => !CanPoll(voter) || (_replies.ContainsKey(voter) && !IsSilent(now, voter));

    /// <summary>Whether a voter has missed rounds that another has seen. Its bid would be too low.</summary>
    public bool Lags(NodeId voter) => _replies.TryGetValue(voter, out var own) && _replies.Values.Any(other => other.Round > own.Round);

    /// <summary>Whether the poll has begun so recently that a healthy voter's first reply may be under way.</summary>
    public bool IsNew(Instant now) => now - _beganAt < timing.Timeout;

    /// <summary>Gets the time for which the poll has run. This node's own pauses do not count, because it has asked no voter in them.</summary>
    public TimeSpan GetAge(Instant now) => now - _beganAt - _pausedFor - GetLatestPause(now);

    /// <summary>Gets the time since which this node has heard a majority without a break. If it hears fewer, the time is that for all of those.</summary>
    public Instant GetContactTime(Instant now, Configuration voters) => voters.Acceptors
        .Where(voter => Hears(now, voter.Node))
        .Select(voter => _heardSince.GetValueOrDefault(voter.Node, Instant.LongAgo))
        .Order()
        .Take(voters.Majority)
        .LastOrDefault(now);

    private bool IsSilent(Instant now, NodeId voter) => GetAge(now) - _replies.GetValueOrDefault(voter).Age >= timing.TakeoverTimeout;

    /// <summary>Gets the time by which the poll's next run is late. A long pause counts as an outage, because earlier replies are outdated.</summary>
    private TimeSpan GetLatestPause(Instant now) => now > NextDeadline && now - NextDeadline < timing.Patience ? now - NextDeadline : TimeSpan.Zero;
}
