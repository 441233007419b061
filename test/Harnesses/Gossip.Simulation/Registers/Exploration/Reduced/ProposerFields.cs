using System.Reflection;
using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>Reads the private fields of a proposer. A field that has been renamed throws <see cref="MissingFieldException"/>.</summary>
internal static class ProposerFields
{
    /// <summary>The types that a proposer consists of.</summary>
    public static readonly HashSet<Type> Parts =
    [
        typeof(ProposerState), typeof(ChangeQueue), typeof(RivalProposers), typeof(VoterChange), typeof(BatchBuilder), typeof(AcceptorProgress),
        typeof(PreparePhase), typeof(AcceptPhase), typeof(InstallPhase), typeof(ProposerStateMachine),
    ];

    private static readonly FieldInfo StateField = StateKey.FieldOf(typeof(Proposer), "_state");
    private static readonly FieldInfo ChangeField = StateKey.FieldOf(typeof(Proposer), "_voterChange");
    private static readonly FieldInfo RivalsField = StateKey.FieldOf(typeof(Proposer), "_rivals");
    private static readonly FieldInfo AcceptField = StateKey.FieldOf(typeof(Proposer), "_accept");
    private static readonly FieldInfo HighestRoundField = StateKey.FieldOf(typeof(RivalProposers), "_highestRound");
    private static readonly FieldInfo ProposedField = StateKey.FieldOf(typeof(AcceptPhase), "_proposed");
    private static readonly FieldInfo NextBallotField = StateKey.FieldOf(typeof(AcceptPhase), "_nextBallot");

    public static NodeInstance Self(Proposer proposer) => ((RivalProposers)RivalsField.GetValue(proposer)!).Self;

    public static Ballot NextBallot(Proposer proposer) => (Ballot)NextBallotField.GetValue(AcceptField.GetValue(proposer))!;

    /// <summary>Gets the lowest ballot that the proposer can still choose.</summary>
    public static Ballot FirstFutureBallot(Proposer proposer) => new((ulong)HighestRoundField.GetValue(RivalsField.GetValue(proposer))! + 1, Self(proposer));

    public static ProposerPhase Phase(Proposer proposer) => State(proposer).Phase;

    public static bool IsSealDue(Proposer proposer) => Change(proposer).IsSealDue;

    public static ulong Tag(Proposer proposer) => State(proposer).Tag;

    public static ulong StageTag(Proposer proposer) => Change(proposer).StageTag;

    public static Ballot Ballot(Proposer proposer) => State(proposer).Ballot;

    public static RegisterValue? Proposed(Proposer proposer) => (RegisterValue?)ProposedField.GetValue(AcceptField.GetValue(proposer));

    public static RegisterValue? Value(Proposer proposer) => State(proposer).Value;

    /// <summary>Whether a field of a part only refers to another part, which the proposer holds too.</summary>
    public static bool IsLink(FieldInfo field) => Parts.Contains(field.DeclaringType!) && Parts.Contains(field.FieldType);

    private static ProposerState State(Proposer proposer) => (ProposerState)StateField.GetValue(proposer)!;

    private static VoterChange Change(Proposer proposer) => (VoterChange)ChangeField.GetValue(proposer)!;
}
