namespace Gossip.Agreement;

/// <summary>
/// Finds out which voters a node hears while its changes are late, and whether those voters see new rounds. It serves the purpose of Raft's pre-vote: a
/// node whose own link is the trouble must not replace a working coordinator. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterPoll(ClientTiming timing, ClientOutbox outbox, IClientNetwork? network)
{
    /// <summary>The time of what has been so for as long as this node knows.</summary>
    private const long Always = long.MinValue / 2;

    /// <summary>Each voter's last reply to the running poll, with the poll's age at that time.</summary>
    private readonly Dictionary<NodeId, (long Age, ulong Round)> _replies = [];

    /// <summary>When each voter's last silence ended. It outlasts a poll.</summary>
    private readonly Dictionary<NodeId, long> _heardSince = [];
    private long _beganAt;
    private long _pausedFor;
    private ulong _firstRound;

    public bool IsRunning => NextDeadline != long.MaxValue;

    public long NextDeadline { get; private set; } = long.MaxValue;

    /// <summary>Whether a voter has promised a further round during this poll. Some coordinator then works, at least for other nodes.</summary>
    public bool SeesRounds { get; private set; }

    /// <summary>Whether a voter can be polled. Any other counts as heard.</summary>
    public bool CanPoll(NodeId voter) => network?.KnowsHeartbeats(voter) == true;

    /// <summary>Begins the poll, or repeats it if that is due.</summary>
    public void Run(long now, RegisterId register, Configuration voters)
    {
        if (!IsRunning)
        {
            _beganAt = now;
            _pausedFor = 0;
        }
        else if (now < NextDeadline)
        {
            return;
        }

        _pausedFor += GetLatestPause(now);
        NextDeadline = now + timing.Timeout.Ticks;
        foreach (var voter in voters.Acceptors.Where(voter => CanPoll(voter.Node)))
        {
            outbox.Requests.Add(new Heartbeat { To = voter, Register = register, Tag = (ulong)now });
        }
    }

    public void End(long now, Configuration voters)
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

        NextDeadline = long.MaxValue;
        SeesRounds = false;
        _replies.Clear();
        _firstRound = 0;
    }

    public void OnReply(long now, NodeId voter, HeartbeatReply reply)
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

    public bool Hears(long now, NodeId voter) => !CanPoll(voter) || (_replies.ContainsKey(voter) && !IsSilent(now, voter));

    /// <summary>Whether a voter has missed rounds that another has seen. Its bid would be too low.</summary>
    public bool Lags(NodeId voter) => _replies.TryGetValue(voter, out var own) && _replies.Values.Any(other => other.Round > own.Round);

    /// <summary>Whether the poll has begun so recently that a healthy voter's first reply may be under way.</summary>
    public bool IsNew(long now) => now - _beganAt < timing.Timeout.Ticks;

    /// <summary>Gets the ticks for which the poll has run. This node's own pauses do not count, because it has asked no voter in them.</summary>
    public long GetAge(long now) => now - _beganAt - _pausedFor - GetLatestPause(now);

    /// <summary>Gets the time since which this node has heard a majority without a break. If it hears fewer, the time is that for all of those.</summary>
    public long GetContactTime(long now, Configuration voters) => voters.Acceptors
        .Where(voter => Hears(now, voter.Node))
        .Select(voter => _heardSince.GetValueOrDefault(voter.Node, Always))
        .Order()
        .Take(voters.Majority)
        .LastOrDefault(now);

    private bool IsSilent(long now, NodeId voter) => GetAge(now) - _replies.GetValueOrDefault(voter).Age >= timing.TakeoverTimeout.Ticks;

    /// <summary>Gets the ticks by which the poll's next run is late. A long pause counts as an outage, because earlier replies are outdated.</summary>
    private long GetLatestPause(long now) => now > NextDeadline && now - NextDeadline < timing.Patience.Ticks ? now - NextDeadline : 0;
}
