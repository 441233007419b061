using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The states that each voter probably holds, as the coordinator sees it. A voter that returns from a restart then needs only what has changed since, and not
/// the whole state. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterStateCache(TimeSpan retention)
{
    /// <summary>The number of states kept for each voter. A voter may have stored a few more values than it has confirmed.</summary>
    private const int MaxStates = 8;

    private readonly Dictionary<AcceptorId, VoterStates> _voters = [];

    /// <summary>The states that this node accepted last from other coordinators. The previous coordinator, if it is gone, has one of them.</summary>
    private readonly Queue<Vote> _fromOtherCoordinators = [];

    public bool HasUnconfirmed => _voters.Values.Any(static states => states.Until != Instant.Never);

    /// <summary>Handles a value that this node's acceptor has accepted.</summary>
    /// <param name="now">The time.</param>
    /// <param name="ballot">The ballot of the value.</param>
    /// <param name="value">The value.</param>
    /// <param name="isOwn">Whether this node proposed it.</param>
    public void OnAccepted(Instant now, Ballot ballot, RegisterValue value, bool isOwn)
    {
        var vote = new Vote(ballot, value.Position, value.State);
        if (!isOwn)
        {
            _voters.Clear();
            _fromOtherCoordinators.Enqueue(vote);
            if (_fromOtherCoordinators.Count > MaxStates / 2)
            {
                _fromOtherCoordinators.Dequeue();
            }

            return;
        }

        foreach (var voter in value.Configuration.Acceptors)
        {
            if (!_voters.TryGetValue(voter, out var states))
            {
                states = new VoterStates([.. _fromOtherCoordinators]);
                _voters[voter] = states;
            }

            states.Until = Instant.Min(states.Until, now + retention);
            if (states.Votes.Count < MaxStates)
            {
                states.Votes.Add(vote);
            }
        }

        _fromOtherCoordinators.Clear();
        if (_voters.Count > value.Configuration.Acceptors.Length)
        {
            foreach (var replaced in _voters.Keys.Except(value.Configuration.Acceptors).ToArray())
            {
                _voters.Remove(replaced);
            }
        }
    }

    public void OnVote(Instant now, Accepted vote)
    {
        if (_voters.TryGetValue(vote.From, out var states))
        {
            states.Until = states.Votes.Exists(later => later.Ballot > vote.Ballot) ? now + retention : Instant.Never;
            states.Votes.RemoveAll(earlier => earlier.Ballot < vote.Ballot);
        }
    }

    public void Expire(Instant now)
    {
        foreach (var (voter, _) in _voters.Where(states => states.Value.Until <= now))
        {
            _voters.Remove(voter);
        }
    }

    public IRegisterState? Find(Position position) =>
        _voters.Values.SelectMany(static states => states.Votes).FirstOrDefault(vote => vote.Position == position).State;

    private readonly record struct Vote(Ballot Ballot, Position Position, IRegisterState State);

    private sealed record VoterStates(List<Vote> Votes)
    {
        /// <summary>The time at which the states are dropped. There is none while the voter has confirmed them all.</summary>
        public Instant Until { get; set; } = Instant.Never;
    }
}
