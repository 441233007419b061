namespace Gossip.Agreement;

/// <summary>Passes clients' changes to this node's proposer, and creates the answers. Pure.</summary>
internal sealed class ProposalHandler(Proposer proposer, ProposerTiming timing)
{
    /// <summary>The largest total size of the waiting changes in bytes: about ten times the largest change. Further changes get a busy answer.</summary>
    private const long MaxBytes = 32 * 1024 * 1024;

    /// <summary>
    /// The most answers of one round that bring a client the same delta. A delta contains all changes of the round, so a burst of n changes would otherwise
    /// be answered with n² of them. A few copies remain, because a client ignores the answers to changes that it no longer waits for.
    /// </summary>
    private const int MaxDeltaCopies = 4;

    private readonly Dictionary<long, Proposal> _open = [];
    private readonly Dictionary<(NodeInstance Client, Position Known), int> _deltaCopies = [];
    private Ballot _answeredRound;
    private long _bytes;
    private long _lastTicket;

    /// <summary>The number of changes that wait for an answer.</summary>
    public int Waiting => _open.Count;

    /// <summary>Accepts a change. Returns an answer at once when there are too many, or when the change is for another register.</summary>
    public ProposalAnswer? Submit(long now, Proposal proposal)
    {
        if (_bytes + proposal.Change.Body.Length > MaxBytes)
        {
            return new ProposalAnswer(proposal.Change.Id, Verdict.Busy);
        }

        // Two registers can exist after an operator's wrong decision. A change for a client of the other register would seem successful, and be
        // missing there.
        if (proposal.Register != Guid.Empty && proposer.Configuration is not null && proposal.Register != proposer.Register.Register)
        {
            return new ProposalAnswer(proposal.Change.Id, Verdict.NotLeader);
        }

        // A change that outlives its session's results could happen twice.
        var most = timing.SessionRetention.Ticks / 2;
        var ticket = ++_lastTicket;
        _open.Add(ticket, proposal);
        _bytes += proposal.Change.Body.Length;
        proposer.Submit(now, ticket, proposal.Change, now + Math.Min(proposal.Remaining.Ticks, most), proposal.Insist);
        return null;
    }

    /// <summary>
    /// Creates the answer to a finished change. It must be created before the next call of the proposer. Otherwise, the whole value could be sent
    /// instead of a few batches.
    /// </summary>
    public ProposalAnswer Answer(ProposalOutcome settled)
    {
        if (!_open.Remove(settled.Ticket, out var proposal))
        {
            throw new InvalidOperationException($"Ticket {settled.Ticket} was already settled, or does not exist.");
        }

        _bytes -= proposal.Change.Body.Length;
        var delta = settled is { Verdict: Verdict.Decided, Value: { } value } && (proposal.Change.Body.IsEmpty || TryCountDelta(proposal, settled.Ballot))
            ? proposer.DeltaSince(proposal.Known, value)
            : null;
        delta = delta?.Full is null || proposal.Change.Body.IsEmpty ? delta : null; // the whole value is sent only for a read
        return new ProposalAnswer(proposal.Change.Id, settled.Verdict, settled.Result, settled.Leader, delta, delta is null ? Ballot.None : settled.Ballot);
    }

    private bool TryCountDelta(Proposal proposal, Ballot round)
    {
        if (round != _answeredRound)
        {
            _answeredRound = round;
            _deltaCopies.Clear();
        }

        var key = (proposal.Change.Id.Session, proposal.Known);
        return (_deltaCopies[key] = _deltaCopies.GetValueOrDefault(key) + 1) <= MaxDeltaCopies;
    }
}
