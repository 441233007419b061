using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <content>Runs rounds. In a round, the proposer applies the queued changes in order, and asks the acceptors to accept the resulting value.</content>
internal sealed partial class Proposer
{
    /// <summary>The maximum total size of the changes in one round, in bytes. The remaining changes wait for the next round.</summary>
    private const int MaxRoundBytes = 1024 * 1024;

    /// <summary>The maximum number of changes in one round. An urgent change waits for the round in progress, so rounds must be short.</summary>
    private const int MaxRoundChanges = 1024;

    private readonly List<Submission> _round = [];
    private RegisterValue? _proposed;
    private ReadOnlyMemory<byte> _note;
    private Ballot _nextBallot;
    private Lineage _newLineage;
    private SuccessorContent? _successorContent;
    private int _storesNeeded;

    /// <summary>Creates the register once a majority of the bootstrap nodes answers. From then on, the given voters decide on its value.</summary>
    /// <param name="now">The time.</param>
    /// <param name="lineage">The identity of the register.</param>
    /// <param name="voters">The first voters.</param>
    /// <param name="content">The initial content if the register is the successor of a lost one, otherwise null.</param>
    /// <param name="needed">
    /// The number of bootstrap nodes that must agree, if more than a majority. Nodes without data directories may restart and forget their votes. If all
    /// must agree, one node that remembers its vote is enough to prevent a second register.
    /// </param>
    public void CreateRegister(long now, Lineage lineage, ImmutableArray<AcceptorId> voters, SuccessorContent? content = null, int needed = 0)
    {
        _now = now;
        if (_configuration is null || _register.Epoch > 0)
        {
            return; // the register exists
        }

        if (_phase == Phase.Leading && _promises.Count < needed)
        {
            StopProposing(); // too few acceptors have promised, so prepare again
        }

        (_newLineage, _nextVoters, _successorContent, _storesNeeded) = (lineage, voters, content, needed);
        _staged.Clear();
        _stageTag = ++_lastTag;
        _stageDeadline = now + timing.StageTimeout.Ticks;
        Advance();
    }

    /// <summary>
    /// Checks that the stores of the first voters exist. They are known only from gossip, and may belong to processes that have ended. A register with such
    /// voters would be lost at once, so a majority of the stores must answer first.
    /// </summary>
    private void StageFirstVoters()
    {
        foreach (var voter in _nextVoters.Where(voter => !_staged.Contains(voter)))
        {
            outbox.Requests.Add(new Stage(Ballot.None, _value!) { Register = _register, To = voter, Tag = _stageTag });
        }

        _resendAt = _now + timing.ResendInterval.Ticks;
    }

    private void BeginRound()
    {
        var before = _value!;
        if (before.Lineage.IsNone && _newLineage.IsNone)
        {
            return; // the register does not exist yet
        }

        if (before.Lineage.IsNone && !IsSealDue)
        {
            StageFirstVoters();
            return;
        }

        // A sealed value (the last of its epoch) must be chosen before the next epoch opens. Its proposer may have failed before that, so propose it again.
        var mustConfirm = before.NextConfiguration is not null;
        var maintenanceChange = mustConfirm || before.Lineage.IsNone ? default : maintenance?.GetDueChange(_now, before.State) ?? default;
        if (_waiting.Count == 0 && !IsSealDue && !mustConfirm && maintenanceChange.IsEmpty)
        {
            return;
        }

        _round.Clear();
        var evaluation = new Evaluation(before);
        if (!maintenanceChange.IsEmpty)
        {
            evaluation.ApplyMaintenance(maintenanceChange);
        }

        if (!mustConfirm && !before.Lineage.IsNone)
        {
            Evaluate(evaluation);
        }
        else if (!mustConfirm && _successorContent is { } content)
        {
            evaluation.Inherit(content.Sessions, content.Forgotten);
            var change = content.CreateChange(_newLineage);
            if (!change.Body.IsEmpty && evaluation.Run(change, out _) != ChangeOutcome.Applied)
            {
                EndReconfiguration(succeeded: false); // it is better to fail than to create an empty successor
                return;
            }
        }

        var (batch, after) = mustConfirm ? (Batch.Identity, before) : Finish(evaluation, before);
        _history.Add(new ValueDelta(before.Position, [batch], null, after.Position));
        (_proposed, _note) = (after, maintenance?.CreateNote(_now) ?? default);
        _nextBallot = new Ballot(++_highestRound, self); // above all known promises, so an acceptor that rejected _ballot can vote in the next round
        Enter(Phase.Accepting);
        _votes.Begin(_configuration!, _storesNeeded);
        foreach (var acceptor in _configuration!.Acceptors)
        {
            _held.TryAdd(acceptor, before.Position); // a guess; an acceptor with a different value replies with NeedsBase
        }

        SendAccept(_votes.Missing);
        _resendAt = _now + timing.ResendInterval.Ticks;
    }

    private (Batch Batch, RegisterValue Value) Finish(Evaluation evaluation, RegisterValue before)
    {
        var expired = _sessions.CollectExpired(before, _now, out var forgotten);
        return evaluation.Finish(before.Lineage.IsNone ? _newLineage : default, expired, IsSealDue ? _nextVoters : [], forgotten);
    }

    private void Evaluate(Evaluation evaluation)
    {
        var bytes = 0;
        while (_waiting.First?.Value is { } submission && _round.Count < MaxRoundChanges
            && (bytes == 0 || bytes + submission.Change.Body.Length <= MaxRoundBytes))
        {
            _waiting.RemoveFirst();
            bytes += submission.Change.Body.Length;
            var outcome = evaluation.Run(submission.Change, out var result, submission.After);
            submission.Result = result;
            submission.Verdict = outcome switch
            {
                ChangeOutcome.Stale => Verdict.Stale,
                ChangeOutcome.TooMany => Verdict.Busy,
                ChangeOutcome.NeedsSerial => Verdict.NeedsSerial,
                ChangeOutcome.Forgotten => Verdict.Forgotten,
                _ => Verdict.Decided,
            };
            if (outcome == ChangeOutcome.Applied)
            {
                _sessions.MarkUsed(submission.Change.Id.Session, _now, _value!.Serial + 1);
            }

            // Changes without effect also wait for the round, which proves that their result is based on the latest value.
            _round.Add(submission);
        }
    }

    private void SendAccept(IEnumerable<AcceptorId> acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            Send(acceptor, new Accept(_ballot, _nextBallot, _history.Since(_held[acceptor], _proposed!), _note));
        }
    }

    /// <summary>
    /// Handles an acceptor that could not apply a delta, because it has a different value than expected. The acceptor is brought up to date even if the round
    /// is already decided. If other acceptors then fail, the remaining ones still agree, so no extra round is needed to determine the current value.
    /// </summary>
    private void OnNeedsBase(NeedsBase needs)
    {
        if (_configuration?.Contains(needs.From) == true)
        {
            _held[needs.From] = needs.Held;
        }

        if (_phase == Phase.Accepting && _votes.Missing.Contains(needs.From))
        {
            SendAccept([needs.From]);
        }
        else if (_phase == Phase.Leading && _chosen is { } chosen && chosen.Ballot == needs.Ballot && needs.Ballot != Ballot.None)
        {
            Send(needs.From, new Accept(chosen.Ballot, _ballot, _history.Since(needs.Held, chosen.Value)));
        }
    }

    private void OnAccepted(AcceptorId from)
    {
        _votes.Agree(from);
        if (!_votes.IsWon)
        {
            return;
        }

        _value = _proposed!;
        _chosen = (_value, _ballot);
        foreach (var acceptor in _configuration!.Acceptors)
        {
            _held[acceptor] = _value.Position; // slower acceptors probably have it too; if not, they reply with NeedsBase
        }

        foreach (var submission in _round)
        {
            outbox.Outcomes.Add(new ProposalOutcome(submission.Ticket, submission.Verdict, submission.Result, _value, _ballot));
        }

        maintenance?.OnChosen(_now, _value.State);
        _ballot = _nextBallot; // promised by all acceptors that accepted the value
        _backoff = timing.BackoffMin;
        _round.Clear();
        _resendAt = long.MaxValue;
        if (_value.NextConfiguration is not null)
        {
            BeginInstall();
        }
        else
        {
            _phase = Phase.Leading;
            Advance();
        }
    }
}
