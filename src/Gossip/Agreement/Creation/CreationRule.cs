using System.Globalization;
using static Gossip.Agreement.CreationDecision;

namespace Gossip.Agreement;

/// <summary>The one decision to create a register: the first, a successor, or a recovery by hand. Pure, and without state.</summary>
internal static class CreationRule
{
    private const string Agreeing = "the bootstrap nodes are about to agree; a majority of them must answer";

    public static CreationDecision Decide(CreationFacts facts) =>
        AwaitLoss(facts)
        ?? (facts.Slots is null ? Wait(DescribeFounders(facts)) : null)
        ?? facts.Plan.Way.Conditions.Select(condition => condition(facts)).FirstOrDefault(static wait => wait is not null)
        ?? Listen(facts)
        ?? facts switch
        {
            { OffersVote: false, Plan.Way.Proof: not LossProof.Operator } => Wait("this node does not vote at present; see its log"),
            { IsBound: false } => new(BootstrapStep.Bind, Agreeing),
            _ when facts.IsProposing || facts.ReadyFor < facts.Slots!.Rank * facts.Timing.Stagger => Wait(Agreeing, Awaits.Turn),
            { Parent.IsNone: false, Copy: null } => Wait(DescribeSearch(facts) ?? Agreeing, Awaits.Copy),
            _ => new(BootstrapStep.Create, Agreeing, Source: facts.Copy),
        };

    /// <summary>Waits until a proof has held for a while. A lost voter may have been replaced, with gossip about that still spreading.</summary>
    public static CreationDecision? AwaitProof(QuorumLoss loss, AgreementSetup setup) => loss switch
    {
        { HasVotedForSuccessor: true } => null,
        { IsProven: false } => Wait("most voters may still return"),
        { Opening: { } opening } => Wait(RegisterCopySearch.DescribeAwaited(opening, setup.Name)),
        { Unreachable.IsEmpty: false } when loss.ProvenFor < setup.SuccessionTiming.LossDelay + setup.SuccessionTiming.MissingDelay =>
            Wait($"{string.Join(", ", loss.Unreachable)} cannot be reached and may know a newer list of voters, so this node waits a little longer"),
        _ when loss.ProvenFor < setup.SuccessionTiming.LossDelay => Wait("this node is waiting in case another member knows a newer list of voters"),
        _ => null,
    };

    public static TimeSpan ListeningTime(AgreementSetup setup) => setup.Bootstrap.Way.Listening switch
    {
        Listening.None => TimeSpan.Zero,
        Listening.Long when !setup.IsDurable => setup.BootstrapTiming.VolatileStartDelay,
        _ => setup.BootstrapTiming.StartDelay,
    };

    /// <summary>Says which nodes must create the register.</summary>
    public static string DescribeFounders(CreationFacts facts) => facts switch
    {
        { Parent.IsNone: false } => $"the bootstrap nodes must create a successor{(facts.KnownFounders is { } known ? $" ({known})" : "")}; "
            + $"if they are lost for good, {Diagnosis.AdviseRecovery(facts.Setup.Name)}",
        { Plan.Nodes.IsEmpty: false } =>
            $"the bootstrap nodes {facts.KnownFounders} have not created the table yet, or cannot be reached: start them, or see their health checks",
        { Slots: null } => "no table was found, and this node does not create one: set Seeds to nodes of an existing cluster",
        _ => "this node is looking for the bootstrap nodes",
    };

    public static string? DescribeSearch(CreationFacts facts) =>
        facts.AwaitedHolder is { } holder ? RegisterCopySearch.DescribeAwaited(holder, facts.Setup.Name) : null;

    private static CreationDecision? AwaitLoss(CreationFacts facts) =>
        facts.Plan.Way.Proof == LossProof.Operator ? DoubtOperator(facts) : facts.Parent.IsNone ? null : AwaitProof(facts.Loss, facts.Setup);

    /// <summary>An operator's word counts unless this node knows better.</summary>
    private static CreationDecision? DoubtOperator(CreationFacts facts) => facts switch
    {
        { IsBound: true } => null,
        { Parent.IsNone: true } => Wait($"this node does not know of any {facts.Setup.Name} to recover"),
        { OffersVote: false } => Wait($"this node does not vote, or its store failed: recover the {facts.Setup.Name} on a node that votes"),
        { IsQuorate: true } => Wait("a majority of the voters is present, so there is nothing to recover"),
        _ when facts.Peers.FirstOrDefault(peer => peer.IsPresent && peer.MayHaveUnopenedCopy(facts.Voters!)) is { } opening =>
            Wait(RegisterCopySearch.DescribeAwaited(opening, facts.Setup.Name)),
        { Loss.IsProven: true } when facts.Setup.SuccessionTiming.RecoveryDelay - facts.Loss.ProvenFor is { Ticks: > 0 } rest => Wait(string.Create(
            CultureInfo.InvariantCulture,
            $"a recovery could create a second successor, because the bootstrap nodes are about to create one ({facts.AutomaticWait}); "
            + $"try again in {rest.TotalSeconds:0} s")),
        _ => null,
    };

    /// <summary>All bootstrap nodes may have restarted without their data, and forgotten that they created a register.</summary>
    private static CreationDecision? Listen(CreationFacts facts) => !facts.Parent.IsNone || facts.Age >= ListeningTime(facts.Setup) ? null : Wait(string.Create(
        CultureInfo.InvariantCulture,
        $"this node has {(facts.Setup.IsDurable ? "an empty" : "no")} data directory, so it first waits "
        + $"{ListeningTime(facts.Setup).TotalSeconds:0.#} s in case other members know a table from before its restart"));
}
