using static Gossip.Agreement.CreationConditions;

namespace Gossip.Agreement;

/// <summary>A way to create a register: one row of the table that <see cref="CreationRule"/> applies. docs/internals/agreement.md has it in words.</summary>
/// <param name="Founders">The nodes that vote on the new register.</param>
/// <param name="Proof">What proves that the voters of the old register are lost.</param>
/// <param name="Listening">How long a new node listens for members that remember a register.</param>
/// <param name="Conditions">What else must hold, in the order in which an operator should learn of it.</param>
internal sealed record CreationWay(Founders Founders, LossProof Proof, Listening Listening, params CreationCondition[] Conditions)
{
    /// <summary>The seeds are the same addresses on all nodes.</summary>
    public static CreationWay Listed { get; } =
        new(Founders.MostAddresses, LossProof.Announced, Listening.Long, NoOtherRegister, NoRivalList, EnoughFounders);

    /// <summary>The seeds name only other nodes, so each node has added itself. The others may have arrived at different lists.</summary>
    public static CreationWay Inferred { get; } =
        new(Founders.AllAddresses, LossProof.Announced, Listening.Long, NoOtherRegister, SameInferredList, NoRivalList, EnoughFounders);

    /// <summary>The nodes discover each other, and only their number is configured.</summary>
    public static CreationWay Expected { get; } =
        new(Founders.Counted, LossProof.Announced, Listening.Long, NoOtherRegister, NoRivalList, NoSurplus, EnoughFounders);

    /// <summary>The options say that this node decides alone.</summary>
    public static CreationWay Alone { get; } = new(Founders.Self, LossProof.Announced, Listening.Brief, NoOtherRegister, SeedsHaveAnswered);

    /// <summary>The nodes run on one machine without options.</summary>
    public static CreationWay Developer { get; } = new(Founders.Self, LossProof.FreePort, Listening.None, NoOtherRegister, LowestPort);

    /// <summary>The platform lists all nodes.</summary>
    public static CreationWay Platform { get; } = new(Founders.Self, LossProof.Unlisted, Listening.None, NoOtherRegister, ListedNodesConsent);

    /// <summary>An operator recovers the register on this node.</summary>
    public static CreationWay ByHand { get; } = new(Founders.Self, LossProof.Operator, Listening.None, CopyAtHand);

    /// <summary>This node waits for a register that others create.</summary>
    public static CreationWay Never { get; } = new(Founders.None, LossProof.Announced, Listening.Brief);
}

/// <summary>Gets the reason to wait, or null if the condition holds. Pure.</summary>
internal delegate CreationReason? CreationCondition(CreationFacts facts);

/// <summary>The nodes that have a slot in a <see cref="BootstrapList"/>, and how many of them must vote.</summary>
internal enum Founders
{
    None,

    /// <summary>Only this node.</summary>
    Self,

    /// <summary>A majority of <see cref="BootstrapPlan.Nodes"/>, because two majorities of one list share a node.</summary>
    MostAddresses,

    /// <summary>All of <see cref="BootstrapPlan.Nodes"/>. A node votes on one list, so of two lists that share a node, at most one succeeds.</summary>
    AllAddresses,

    /// <summary>Any <see cref="BootstrapPlan.Expected"/> of at most <see cref="BootstrapPlan.MaxNodes"/> nodes.</summary>
    Counted,
}

/// <summary>What proves that a voter is lost for good.</summary>
internal enum LossProof
{
    /// <summary>Its node announces another store, or has left without a data directory.</summary>
    Announced,

    /// <summary>It is announced, or <see cref="EndedProcesses"/> finds the voter's port free.</summary>
    FreePort,

    /// <summary>It is announced, or the voter is one of the <see cref="UnlistedVoters"/>.</summary>
    Unlisted,

    /// <summary>An operator says so.</summary>
    Operator,
}

/// <summary>How long a node that has just started listens for a call from running members.</summary>
internal enum Listening
{
    /// <summary>The node finds all members itself, so they need not call it.</summary>
    None,

    /// <summary><see cref="BootstrapTiming.StartDelay"/>.</summary>
    Brief,

    /// <summary><see cref="BootstrapTiming.VolatileStartDelay"/>, or briefly with a data directory.</summary>
    Long,
}
