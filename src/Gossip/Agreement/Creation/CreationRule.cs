namespace Gossip.Agreement;

/// <summary>The one decision to create a register: the first, a successor, or a recovery by hand. Pure, and without state.</summary>
/// <remarks>The checks and their rows are those of "Reasons" in docs/internals/agreement.md. <see cref="CreationText"/> words the result.</remarks>
internal static class CreationRule
{
    public static CreationDecision Decide(CreationFacts facts)
    {
        ReadOnlySpan<CreationCondition> commonChecks = [DoubtOperator, AwaitProof, HasSlot];
        if (FindReason(facts, commonChecks) is { } common)
        {
            return new CreationDecision(common);
        }

        if (FindReason(facts, facts.Plan.Way.Conditions) is { } ofWay)
        {
            return new CreationDecision(ofWay);
        }

        return new CreationDecision(NextStep(facts));
    }

    /// <summary>Waits until a proof has held for a while. A lost voter may have been replaced, with gossip about that still spreading.</summary>
    public static CreationReason? AwaitProof(QuorumLoss loss, SuccessionTiming timing) => loss switch
    {
        { HasVotedForSuccessor: true } => null,
        { IsProven: false } => CreationReason.LossUnproven,
        { Opening: not null } => CreationReason.HolderOpening,
        { Unreachable.IsEmpty: false } when loss.ProvenFor < timing.LossDelay + timing.MissingDelay => CreationReason.HolderUnreachable,
        _ when loss.ProvenFor < timing.LossDelay => CreationReason.ProofTooNew,
        _ => null,
    };

    /// <summary>An operator's word counts unless this node knows better.</summary>
    private static CreationReason? DoubtOperator(CreationFacts facts) => facts switch
    {
        { IsByHand: false } or { IsBound: true } => null,
        { Parent.IsNone: true } => CreationReason.NothingToRecover,
        { OffersVote: false } => CreationReason.CannotRecoverHere,
        { IsQuorate: true } => CreationReason.MajorityPresent,
        { UnopenedHolder: not null } => CreationReason.CopyUnopened,
        { Loss.IsProven: true } when facts.RecoveryDelayLeft > TimeSpan.Zero => CreationReason.SuccessorDue,
        _ => null,
    };

    private static CreationReason? AwaitProof(CreationFacts facts) =>
        facts.IsByHand || facts.Parent.IsNone ? null : AwaitProof(facts.Loss, facts.Setup.SuccessionTiming);

    private static CreationReason? HasSlot(CreationFacts facts) => facts.Slots is null ? CreationReason.NoSlot : null;

    private static CreationReason NextStep(CreationFacts facts) => facts switch
    {
        // All bootstrap nodes may have restarted without their data, and forgotten that they created a register.
        { Parent.IsNone: true } when facts.Age < facts.ListeningTime => CreationReason.Listening,
        { OffersVote: false, IsByHand: false } => CreationReason.NotVoting,
        { IsBound: false } => CreationReason.ReadyToBind,
        { IsProposing: true } => CreationReason.Proposing,
        _ when facts.ReadyFor < facts.Slots!.Rank * facts.Timing.Stagger => CreationReason.NotItsTurn,
        { Parent.IsNone: false, Copy: null } => CreationReason.CopyAwaited,
        _ => CreationReason.ReadyToCreate,
    };

    private static CreationReason? FindReason(CreationFacts facts, ReadOnlySpan<CreationCondition> checks)
    {
        foreach (var check in checks)
        {
            if (check(facts) is { } reason)
            {
                return reason;
            }
        }

        return null;
    }
}
