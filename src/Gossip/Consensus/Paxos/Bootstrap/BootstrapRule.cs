namespace Gossip.Paxos;

/// <summary>The one decision to create a register: the first, a successor, or a manual recovery. Pure, and without state.</summary>
/// <remarks><see cref="BootstrapReason"/> lists the checks and their reasons. <see cref="BootstrapText"/> formats the result.</remarks>
internal static class BootstrapRule
{
    public static BootstrapDecision Decide(BootstrapInput facts)
    {
        ReadOnlySpan<BootstrapCondition> commonChecks = [CheckManualRecovery, AwaitProof, HasSlot];
        if (FindReason(facts, commonChecks) is { } common)
        {
            return new BootstrapDecision(common);
        }

        if (FindReason(facts, facts.Plan.Mode.Conditions) is { } ofMode)
        {
            return new BootstrapDecision(ofMode);
        }

        return new BootstrapDecision(NextStep(facts));
    }

    /// <summary>Waits until a proof has held for a while. A lost voter may have been replaced, with gossip about that still spreading.</summary>
    public static BootstrapReason? AwaitProof(QuorumLoss loss, QuorumRecoveryTiming timing) => loss switch
    {
        { HasVotedForSuccessor: true } => null,
        { IsProven: false } => BootstrapReason.LossUnproven,
        { Opening: not null } => BootstrapReason.HolderOpening,
        { Unreachable.IsEmpty: false } when loss.ProvenFor < timing.LossDelay + timing.MissingDelay => BootstrapReason.HolderUnreachable,
        _ when loss.ProvenFor < timing.LossDelay => BootstrapReason.ProofTooNew,
        _ => null,
    };

    /// <summary>Refuses a manual recovery that is needless, would skip a copy, or could compete with an automatic one.</summary>
    private static BootstrapReason? CheckManualRecovery(BootstrapInput facts) => facts switch
    {
        { IsManual: false } or { IsBound: true } => null,
        { Parent.IsNone: true } => BootstrapReason.NothingToRecover,
        { OffersVote: false } => BootstrapReason.CannotRecoverHere,
        { IsQuorate: true } => BootstrapReason.MajorityPresent,
        { UnopenedHolder: not null } => BootstrapReason.CopyUnopened,
        { Loss.IsProven: true, IsLeftToOperator: false } when facts.RecoveryDelayLeft > TimeSpan.Zero => BootstrapReason.SuccessorDue,
        _ => null,
    };

    private static BootstrapReason? AwaitProof(BootstrapInput facts) =>
        facts.IsManual || facts.Parent.IsNone ? null : AwaitProof(facts.Loss, facts.Setup.QuorumRecoveryTiming);

    private static BootstrapReason? HasSlot(BootstrapInput facts) => facts.Slots is null ? BootstrapReason.NoSlot : null;

    private static BootstrapReason NextStep(BootstrapInput facts) => facts switch
    {
        // All bootstrap nodes may have restarted without their data, and forgotten that they created a register.
        { Parent.IsNone: true } when facts.Age < facts.ListeningTime => BootstrapReason.Listening,
        { OffersVote: false, IsManual: false } => BootstrapReason.NotVoting,
        { IsBound: false } => BootstrapReason.ReadyToBind,
        { IsProposing: true } => BootstrapReason.Proposing,
        _ when facts.ReadyFor < facts.Slots!.Rank * facts.Timing.Stagger => BootstrapReason.NotItsTurn,
        { Parent.IsNone: false, Copy: null } => BootstrapReason.CopyAwaited,
        _ => BootstrapReason.ReadyToCreate,
    };

    private static BootstrapReason? FindReason(BootstrapInput facts, ReadOnlySpan<BootstrapCondition> checks)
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
