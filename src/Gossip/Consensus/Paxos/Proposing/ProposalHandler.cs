using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Passes clients' changes to this node's proposer, and creates the answers. Pure (no I/O or clocks).</summary>
internal sealed class ProposalHandler(Proposer proposer, ProposerTiming timing, IReadQueryHandler? answerer = null)
{
    /// <summary>The maximum total size of the pending changes, in bytes: about ten times the largest change. Further changes are refused as busy.</summary>
    private const long MaxBytes = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum number of answers to one client that repeat the same delta. A delta holds all changes of a round, and lets the client update its cached
    /// value. Without this limit, the answers to n changes would each carry all n changes. The limit is above 1 because a client ignores an answer that comes
    /// too late. If only that answer carried the delta, the client would miss it.
    /// </summary>
    private const int MaxDeltaCopies = 4;

    /// <summary>The limit on one round's answers to questions, in bytes. Once it is reached, further readers get no answers, and ask again.</summary>
    private const int MaxRoundAnswerBytes = 16 * 1024 * 1024;

    private readonly Dictionary<Ticket, Proposal> _pending = [];
    private readonly Dictionary<NodeInstance, List<ulong>> _sequencesOfClients = [];
    private readonly Dictionary<(NodeInstance Client, Position Known), int> _deltaCopies = [];
    private Ballot _answeredRound;
    private int _answerBytes;
    private long _bytes;
    private Ticket _lastTicket;

    /// <summary>The number of changes that are waiting for an answer.</summary>
    public int WaitingCount => _pending.Count;

    /// <summary>Gets the range of the sequence numbers of a client's waiting changes, or zeros.</summary>
    public (ulong First, ulong Last) FindHeld(NodeInstance client) =>
        _sequencesOfClients.TryGetValue(client, out var sequences) ? (sequences.Min(), sequences.Max()) : default;

    /// <summary>
    /// Submits a change to the proposer and returns null. Returns a refusal instead if the pending changes are too large, or the change is for a different
    /// register.
    /// </summary>
    public ProposalAnswer? Submit(Instant now, Proposal proposal)
    {
        if (_bytes + proposal.Size > MaxBytes && !proposer.IsUrgent(proposal.Change))
        {
            return new ProposalAnswer(proposal.Change.Id, ProposalStatus.Busy);
        }

        // A mistaken manual recovery can leave two registers. If this register decided a change for a client of the other one, the change would appear to
        // succeed, but be missing from the client's register.
        if (proposal.Register != Guid.Empty && proposer.Configuration is not null && proposal.Register != proposer.Register.Id)
        {
            return new ProposalAnswer(proposal.Change.Id, ProposalStatus.NotLeader);
        }

        // Cap the deadline, so that a pending change does not outlast its session's results.
        var maxRemaining = timing.SessionRetention.DividedBy(2);
        _lastTicket = _lastTicket.Next();
        var ticket = _lastTicket;
        _pending.Add(ticket, proposal);
        _bytes += proposal.Size;
        AddSequence(proposal.Change.Id);
        proposer.Submit(now, ticket, proposal.Change, now + TimeSpan.Min(proposal.Remaining, maxRemaining), proposal.TakeOver, proposal.After);
        return null;
    }

    /// <summary>
    /// Creates the answer to a finished change. Call this before the next call to the proposer. Otherwise the proposer's history may have moved on, and the
    /// answer may need the whole value instead of a few batches.
    /// </summary>
    public ProposalAnswer CreateAnswer(ProposalOutcome outcome, Instant now = default)
    {
        if (!_pending.Remove(outcome.Ticket, out var proposal))
        {
            throw new InvalidOperationException($"Ticket {outcome.Ticket} was already answered, or does not exist.");
        }

        _bytes -= proposal.Size;
        RemoveSequence(proposal.Change.Id);
        var decided = outcome.Status == ProposalStatus.Decided ? outcome.Value : null;
        if (decided is not null && outcome.Ballot != _answeredRound)
        {
            _answeredRound = outcome.Ballot;
            _answerBytes = 0;
            _deltaCopies.Clear();
        }

        var queryResults = decided is null ? null : Answer(now, proposal.ReadQueries, decided);
        var delta = decided is not null && queryResults is null ? GetDelta(proposal, decided) : null;
        var serial = proposal.After is not null && outcome.Value is { } chosen ? chosen.Serial : Proposal.NoSerial;
        return new ProposalAnswer(
            proposal.Change.Id, outcome.Status, outcome.Result, outcome.Leader, delta, delta is null ? Ballot.None : outcome.Ballot, serial)
        {
            QueryResults = queryResults,
            Height = answerer is null ? 0 : decided?.State.Height ?? 0,
        };
    }

    private void AddSequence(ChangeId change)
    {
        if (!_sequencesOfClients.TryGetValue(change.Session, out var sequences))
        {
            sequences = [];
            _sequencesOfClients.Add(change.Session, sequences);
        }

        sequences.Add(change.Sequence);
    }

    private void RemoveSequence(ChangeId change)
    {
        var sequences = _sequencesOfClients[change.Session];
        sequences.Remove(change.Sequence);
        if (sequences.Count == 0)
        {
            _sequencesOfClients.Remove(change.Session);
        }
    }

    private ReadQueryResults? Answer(Instant now, ReadQueries? questions, RegisterValue value)
    {
        if (questions is null || answerer is null)
        {
            return null;
        }

        var queryResults = (_answerBytes < MaxRoundAnswerBytes ? questions : ReadQueries.None).Answer(now, answerer, value);
        _answerBytes += queryResults.SizeHint;
        return queryResults;
    }

    /// <summary>Gets the delta that brings a client up to date. A read always gets one. A write may get batches, but never the whole value.</summary>
    private ValueDelta? GetDelta(Proposal proposal, RegisterValue decided)
    {
        var isRead = proposal.Change.Body.IsEmpty;
        if (!isRead && !TryCountDelta(proposal))
        {
            return null;
        }

        var delta = proposer.DeltaSince(proposal.Known, decided);
        return isRead || delta.Full is null ? delta : null;
    }

    private bool TryCountDelta(Proposal proposal)
    {
        if (proposal.Known == Position.None)
        {
            return false; // the client has no value to apply a delta to
        }

        var key = (proposal.Change.Id.Session, proposal.Known);
        var copies = _deltaCopies.GetValueOrDefault(key) + 1;
        _deltaCopies[key] = copies;
        return copies <= MaxDeltaCopies;
    }
}
