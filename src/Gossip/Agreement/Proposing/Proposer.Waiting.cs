namespace Gossip.Agreement;

/// <content>Manages the queue of pending changes. They are retried after a failed round, and time out at their clients' deadlines.</content>
internal sealed partial class Proposer
{
    /// <summary>Puts the changes of a failed round back at the front of the queue. Each change has a unique identity, so it cannot be applied twice.</summary>
    private void Requeue()
    {
        for (var i = _round.Count - 1; i >= 0; i--)
        {
            _waiting.AddFirst(_round[i]);
        }

        _round.Clear();
    }

    private void Expire()
    {
        if (_now < _expireAt)
        {
            return;
        }

        _expireAt = long.MaxValue;
        for (var i = _waiting.Count; i > 0; i--)
        {
            var submission = _waiting.First!.Value;
            _waiting.RemoveFirst();
            if (submission.Deadline > _now)
            {
                _waiting.AddLast(submission);
                _expireAt = Math.Min(_expireAt, submission.Deadline);
            }
            else
            {
                Complete(submission.Ticket, Verdict.TimedOut);
            }
        }

        foreach (var submission in _round)
        {
            if (submission.Deadline <= _now)
            {
                Complete(submission.Ticket, Verdict.TimedOut);
            }
            else
            {
                _expireAt = Math.Min(_expireAt, submission.Deadline);
            }
        }

        _round.RemoveAll(submission => submission.Deadline <= _now);
    }
}
