namespace Gossip.Agreement;

/// <summary>
/// The states that each voter probably holds, as the coordinator sees it. A voter that returns from a restart then needs only what has changed since, and not
/// the whole state. Pure (no I/O or clocks).
/// </summary>
internal sealed class LastVotes(TimeSpan retention)
{
    /// <summary>A voter may have stored a few more values than it has confirmed.</summary>
    private const int MaxStates = 8;

    private readonly Dictionary<AcceptorId, Trail> _trails = [];

    /// <summary>The states that this node accepted last from other coordinators. The previous coordinator, if it is gone, has one of them.</summary>
    private readonly Queue<Vote> _followed = [];

    public bool HasUnconfirmed => _trails.Values.Any(static trail => trail.Until != long.MaxValue);

    /// <summary>Handles a value that this node's acceptor has accepted.</summary>
    /// <param name="now">The time.</param>
    /// <param name="ballot">The ballot of the value.</param>
    /// <param name="value">The value.</param>
    /// <param name="isOwn">Whether this node proposed it.</param>
    public void OnAccepted(long now, Ballot ballot, RegisterValue value, bool isOwn)
    {
        var vote = new Vote(ballot, value.Position, value.State);
        if (!isOwn)
        {
            _trails.Clear();
            _followed.Enqueue(vote);
            _ = _followed.Count > MaxStates / 2 && _followed.TryDequeue(out _);
            return;
        }

        foreach (var voter in value.Configuration.Acceptors)
        {
            if (!_trails.TryGetValue(voter, out var trail))
            {
                trail = _trails[voter] = new Trail([.. _followed]);
            }

            trail.Until = Math.Min(trail.Until, now + retention.Ticks);
            if (trail.Votes.Count < MaxStates)
            {
                trail.Votes.Add(vote);
            }
        }

        _followed.Clear();
        foreach (var replaced in _trails.Count > value.Configuration.Acceptors.Length ? _trails.Keys.Except(value.Configuration.Acceptors).ToArray() : [])
        {
            _trails.Remove(replaced);
        }
    }

    public void OnVote(long now, Accepted vote)
    {
        if (_trails.TryGetValue(vote.From, out var trail))
        {
            trail.Until = trail.Votes.Exists(later => later.Ballot > vote.Ballot) ? now + retention.Ticks : long.MaxValue;
            trail.Votes.RemoveAll(earlier => earlier.Ballot < vote.Ballot);
        }
    }

    public void Expire(long now)
    {
        foreach (var (voter, _) in _trails.Where(trail => trail.Value.Until <= now))
        {
            _trails.Remove(voter);
        }
    }

    public IRegisterState? Find(Position position) =>
        _trails.Values.SelectMany(static trail => trail.Votes).FirstOrDefault(vote => vote.Position == position).State;

    private readonly record struct Vote(Ballot Ballot, Position Position, IRegisterState State);

    private sealed record Trail(List<Vote> Votes)
    {
        /// <summary>The time at which the states are dropped. There is none while the voter has confirmed them all.</summary>
        public long Until { get; set; } = long.MaxValue;
    }
}
