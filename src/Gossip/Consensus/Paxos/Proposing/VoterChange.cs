using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// A proposer's plan to move to the next epoch, which takes three steps. Stage: the new acceptors receive the current value. Seal: a round commits a value
/// that names the next voters and ends the current epoch. Install: the sealed value opens the next epoch on those voters. This class does the first step.
/// Creating a register is such a change too, from the bootstrap nodes to the first voters. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterChange(ProposerState state, ProposerTiming timing, ProposerOutbox outbox)
{
    private readonly HashSet<AcceptorId> _staged = [];
    private SuccessorContent? _successorContent;

    /// <summary>The voters of the next epoch. Empty when no change is planned.</summary>
    public ImmutableArray<AcceptorId> NextVoters { get; private set; } = [];

    public bool IsPlanned => !NextVoters.IsEmpty;

    /// <summary>The identity of the register that the change creates, if any.</summary>
    public HistoryId NewHistoryId { get; private set; }

    /// <summary>The number of bootstrap nodes that must agree, if more than a majority.</summary>
    public int ReplicasNeeded { get; private set; }

    /// <summary>The tag of the requests that stage the value.</summary>
    public ulong StageTag { get; private set; }

    public Instant StageDeadline { get; private set; } = Instant.Never;

    public Instant StageResendAt { get; private set; } = Instant.Never;

    public Instant NextDeadline => Instant.Min(StageDeadline, StageResendAt);

    /// <summary>
    /// Whether the epoch can be sealed: all new acceptors have the value, and a majority of the next voters is present. When the register is being created,
    /// its value is empty, so only the majority is required.
    /// </summary>
    public bool IsSealDue => IsPlanned && AreNewVotersReady && NextVoters.Count(_staged.Contains) > NextVoters.Length / 2;

    private bool AreNewVotersReady => !NewHistoryId.IsNone || NextVoters.All(voter => _staged.Contains(voter) || state.Configuration!.Contains(voter));

    /// <summary>The next voters that have not answered yet.</summary>
    private IEnumerable<AcceptorId> Unstaged => NextVoters.Where(voter => !_staged.Contains(voter));

    public void Begin(ImmutableArray<AcceptorId> voters)
    {
        NextVoters = voters;
        StageTag = state.TakeTag();
        StageDeadline = state.Now + timing.StageTimeout;
        _staged.Clear();
    }

    public void SetNewRegister(HistoryId historyId, SuccessorContent? content, int needed)
    {
        NewHistoryId = historyId;
        _successorContent = content;
        ReplicasNeeded = needed;
    }

    /// <summary>Handles the answer of a next voter. Returns true if the epoch can be sealed.</summary>
    public bool OnStaged(AcceptorId from)
    {
        if (!NextVoters.Contains(from))
        {
            return false;
        }

        _staged.Add(from);
        if (IsSealDue)
        {
            EndStaging();
        }

        return IsSealDue;
    }

    /// <summary>Gives a next voter that is fetching a large state the time to do so.</summary>
    public void OnFetching(AcceptorId voter)
    {
        if (Unstaged.Contains(voter))
        {
            StageDeadline = Instant.Max(StageDeadline, state.Now + timing.StageTimeout);
        }
    }

    /// <summary>
    /// Checks that the first voters exist. They are known only from gossip, and may belong to processes that have ended. A register with such
    /// voters would be lost at once, so a majority of them must answer first.
    /// </summary>
    public void StageFirstVoters()
    {
        foreach (var voter in Unstaged)
        {
            outbox.Requests.Add(new StageRequest(Ballot.None, state.Value!) { Register = state.Register, To = voter, Tag = StageTag });
        }

        state.ScheduleResend();
    }

    /// <summary>Sends or resends the value to the new acceptors that have not answered. A node that just joined may miss the first request.</summary>
    /// <param name="mayStage">Whether the proposer is the coordinator, and has not begun to seal the epoch. Otherwise this attempt is skipped.</param>
    public void Stage(bool mayStage)
    {
        StageResendAt = state.Now + timing.StageResendInterval;
        if (!mayStage || state.Chosen is not var (value, ballot))
        {
            return;
        }

        foreach (var voter in Unstaged)
        {
            // A voter of this epoch already has the value. It is only asked whether it is present.
            state.Send(voter, state.Configuration!.Contains(voter) ? new Query(value.Position, WantsDelta: false) : new StageRequest(ballot, value), StageTag);
        }
    }

    /// <summary>Copies the content of the lost register, if any, into the first value of its successor. Returns false if the state refuses it.</summary>
    public bool TryInherit(BatchEvaluator evaluation)
    {
        if (_successorContent is not { } content)
        {
            return true;
        }

        evaluation.Inherit(content.Sessions, content.Forgotten);
        if (content.LargeState is { } large)
        {
            evaluation.Inherit(large);
        }

        var change = content.CreateChange(NewHistoryId);
        return change.Body.IsEmpty || evaluation.Run(change, out _) == ChangeOutcome.Applied;
    }

    public void Cancel()
    {
        NextVoters = [];
        EndStaging();
    }

    public void End(VoterChangeResult result)
    {
        if (IsPlanned && result != VoterChangeResult.Superseded)
        {
            outbox.Reconfigured.Add((NextVoters, result == VoterChangeResult.Succeeded));
        }

        SetNewRegister(default, null, 0);
        Cancel();
    }

    private void EndStaging()
    {
        StageDeadline = Instant.Never;
        StageResendAt = Instant.Never;
    }
}

internal enum VoterChangeResult
{
    /// <summary>The planned voters have taken over.</summary>
    Succeeded,

    /// <summary>The next voters did not answer in time, or a successor could not take over the lost register's content.</summary>
    Failed,

    /// <summary>Another proposer has taken over the decision. That is no failure, and is not reported.</summary>
    Superseded,
}
