using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The pending changes of a proposer: those that wait for a round, and those of the running round. They are retried after a failed round, and time out at
/// their clients' deadlines. Pure (no I/O or clocks).
/// </summary>
internal sealed class ChangeQueue(ProposerOutbox outbox)
{
    /// <summary>The maximum number of pending changes. Urgent changes are admitted up to twice that number.</summary>
    private const int MaxWaiting = 65536;

    /// <summary>The maximum total size of the changes in one round, in bytes. The remaining changes wait for the next round.</summary>
    private const int MaxRoundBytes = 1024 * 1024;

    /// <summary>The maximum number of changes in one round. An urgent change waits for the round in progress, so rounds must be short.</summary>
    private const int MaxRoundChanges = 1024;

    private readonly LinkedList<QueuedChange> _waiting = [];
    private readonly List<QueuedChange> _round = [];

    public IReadOnlyCollection<QueuedChange> Waiting => _waiting;

    public int Count => _waiting.Count + _round.Count;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool IsFull(bool isUrgent) => Count >= (isUrgent ? 2 * MaxWaiting : MaxWaiting);

    public void Add(QueuedChange submission, bool isUrgent)
    {
        if (isUrgent)
        {
            _waiting.AddFirst(submission);
        }
        else
        {
            _waiting.AddLast(submission);
        }

        NextDeadline = Instant.Min(NextDeadline, submission.Deadline);
    }

    /// <summary>Applies the changes of the next round in order. <paramref name="serial"/> is the serial of the value that the round proposes.</summary>
    public void Evaluate(Instant now, BatchEvaluator evaluation, SessionExpiry sessions, long serial)
    {
        var bytes = 0;
        while (_waiting.First?.Value is { } submission && _round.Count < MaxRoundChanges)
        {
            if (bytes > 0 && bytes + submission.Change.Body.Length > MaxRoundBytes)
            {
                break;
            }

            _waiting.RemoveFirst();
            bytes += submission.Change.Body.Length;
            var outcome = evaluation.Run(submission.Change, out var result, submission.After);
            submission.Result = result;
            submission.Status = outcome switch
            {
                ChangeOutcome.Stale => ProposalStatus.Stale,
                ChangeOutcome.TooMany => ProposalStatus.Busy,
                ChangeOutcome.NeedsSerial => ProposalStatus.NeedsSerial,
                ChangeOutcome.Forgotten => ProposalStatus.Forgotten,
                _ => ProposalStatus.Decided,
            };
            if (outcome == ChangeOutcome.Applied)
            {
                sessions.MarkUsed(submission.Change.Id.Session, now, serial);
            }

            // Changes without effect also wait for the round, which proves that their result is based on the latest value.
            _round.Add(submission);
        }
    }

    /// <summary>Answers the changes of the running round, whose value was chosen.</summary>
    public void OnChosen(RegisterValue value, Ballot ballot)
    {
        foreach (var submission in _round)
        {
            outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, submission.Status, submission.Result, value, ballot));
        }

        _round.Clear();
    }

    /// <summary>Puts the changes of a failed round back at the front of the queue. Each change has a unique identity, so it cannot be applied twice.</summary>
    public void Requeue()
    {
        for (var i = _round.Count - 1; i >= 0; i--)
        {
            _waiting.AddFirst(_round[i]);
        }

        _round.Clear();
    }

    /// <summary>Redirects the waiting clients to another proposer.</summary>
    public void RedirectClients(NodeInstance leader)
    {
        foreach (var submission in _round.Concat(_waiting))
        {
            outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, ProposalStatus.NotLeader, Leader: leader));
        }

        _round.Clear();
        _waiting.Clear();
    }

    public void Expire(Instant now)
    {
        if (now < NextDeadline)
        {
            return;
        }

        NextDeadline = Instant.Never;
        for (var i = _waiting.Count; i > 0; i--)
        {
            var submission = _waiting.First!.Value;
            _waiting.RemoveFirst();
            if (submission.Deadline > now)
            {
                _waiting.AddLast(submission);
                NextDeadline = Instant.Min(NextDeadline, submission.Deadline);
            }
            else
            {
                outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, ProposalStatus.TimedOut));
            }
        }

        foreach (var submission in _round)
        {
            if (submission.Deadline <= now)
            {
                outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, ProposalStatus.TimedOut));
            }
            else
            {
                NextDeadline = Instant.Min(NextDeadline, submission.Deadline);
            }
        }

        _round.RemoveAll(submission => submission.Deadline <= now);
    }
}
