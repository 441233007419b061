using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Collects the evidence that the voters of one register are lost, by the node's <see cref="LossProof"/>. Pure (no I/O or clocks).</summary>
internal sealed class LossEvidence(PaxosContext context)
{
    private readonly ConditionTimer _proven = new();
    private Guid _incarnation;

    public ProcessExitProof Ended { get; } = new(context);

    public DeadMemberHistory Earlier { get; } = new(context);

    public QuorumLoss Assess(Instant now, Configuration voters)
    {
        var incarnation = context.HistoryId.Incarnation;
        var loss = QuorumLoss.Assess(voters, incarnation, context.Setup.Acceptor, Ended.MarkAsLeft(), context.Listing?.FindLost());
        Earlier.Update(now);

        // The delay starts again while a member opens its storage. If that member is restarted meanwhile, it has the whole delay to return with its copy.
        _proven.Update(now, incarnation == _incarnation && loss.Opening is null);
        _incarnation = incarnation;
        return loss with
        {
            Unreachable = loss.Unreachable.RemoveAll(Earlier.Contains),
            ProvenFor = _proven.Update(now, loss.IsProven),
            HasVotedForSuccessor = context.VotesForSuccessor && HasLeftEpoch(voters.Epoch) && !context.IsQuorate,
        };
    }

    private bool HasLeftEpoch(long epoch) =>
        context.Acceptor.PreviousValue is { } before && before.HistoryId.Incarnation == _incarnation && before.Configuration.Epoch == epoch;
}
