using static Gossip.Paxos.BootstrapConditions;

namespace Gossip.Paxos;

/// <summary>A way to create a register: one row of the table that <see cref="BootstrapRule"/> applies. docs/internals/agreement.md has it in words.</summary>
/// <param name="Quorum">The nodes that vote on the new register.</param>
/// <param name="Proof">What proves that the voters of the old register are lost.</param>
/// <param name="Listening">How long a new node listens for members that remember a register.</param>
/// <param name="Conditions">What else must hold, in the order in which an operator should learn of it.</param>
internal sealed record BootstrapMode(BootstrapQuorum Quorum, LossProof Proof, StartupListenPeriod Listening, params BootstrapCondition[] Conditions)
{
    /// <summary>The seeds are the same addresses on all nodes.</summary>
    public static BootstrapMode Listed { get; } =
        new(BootstrapQuorum.MostAddresses, LossProof.Announced, StartupListenPeriod.Long, NoOtherRegister, NoRivalList, EnoughNodes);

    /// <summary>The seeds name only other nodes, so each node has added itself. The others may have arrived at different lists.</summary>
    public static BootstrapMode Inferred { get; } =
        new(BootstrapQuorum.AllAddresses, LossProof.Announced, StartupListenPeriod.Long, NoOtherRegister, SameInferredList, NoRivalList, EnoughNodes);

    /// <summary>The nodes discover each other, and only their number is configured.</summary>
    public static BootstrapMode Expected { get; } =
        new(BootstrapQuorum.Counted, LossProof.Announced, StartupListenPeriod.Long, NoOtherRegister, NoRivalList, NoSurplus, EnoughNodes);

    /// <summary>The options say that this node decides alone.</summary>
    public static BootstrapMode Alone { get; } = new(BootstrapQuorum.Self, LossProof.Announced, StartupListenPeriod.Brief, NoOtherRegister, SeedsHaveAnswered);

    /// <summary>The nodes run on one machine without options.</summary>
    public static BootstrapMode Developer { get; } = new(BootstrapQuorum.Self, LossProof.FreePort, StartupListenPeriod.None, NoOtherRegister, LowestPort);

    /// <summary>The platform lists all nodes.</summary>
    public static BootstrapMode Platform { get; } =
        new(BootstrapQuorum.Self, LossProof.Unlisted, StartupListenPeriod.None, NoOtherRegister, ListedNodesConsent);

    /// <summary>An operator recovers the register on this node.</summary>
    public static BootstrapMode Manual { get; } = new(BootstrapQuorum.Self, LossProof.Operator, StartupListenPeriod.None, HasLatestCopy);

    /// <summary>This node waits for a register that others create.</summary>
    public static BootstrapMode Never { get; } = new(BootstrapQuorum.None, LossProof.Announced, StartupListenPeriod.Brief);

    /// <summary>As <see cref="Never"/>, on a node that obeys the platform's list.</summary>
    public static BootstrapMode NeverOnPlatform { get; } = new(BootstrapQuorum.None, LossProof.Unlisted, StartupListenPeriod.None);
}

/// <summary>Gets the reason to wait, or null if the condition holds. Pure.</summary>
internal delegate BootstrapReason? BootstrapCondition(BootstrapInput facts);

/// <summary>The nodes that have a slot in a <see cref="BootstrapList"/>, and how many of them must vote.</summary>
internal enum BootstrapQuorum
{
    None,

    /// <summary>Only this node.</summary>
    Self,

    /// <summary>A majority of <see cref="BootstrapPlan.Nodes"/>, because two majorities of one list share a node.</summary>
    MostAddresses,

    /// <summary>All of <see cref="BootstrapPlan.Nodes"/>. A node votes on one list, so of two lists that share a node, at most one succeeds.</summary>
    AllAddresses,

    /// <summary>As many nodes as <see cref="BootstrapPlan.InitialNodes"/> says, whichever they are.</summary>
    Counted,
}

/// <summary>What proves that a voter is permanently lost.</summary>
internal enum LossProof
{
    /// <summary>Its node announces another replica id, or has left without a data directory.</summary>
    Announced,

    /// <summary>As <see cref="Announced"/>, or <see cref="ProcessExitProof"/> finds the voter's port free.</summary>
    FreePort,

    /// <summary>As <see cref="Announced"/>, or the voter is one of the <see cref="UnlistedVoters"/>.</summary>
    Unlisted,

    /// <summary>An operator says so.</summary>
    Operator,
}

/// <summary>How long a node that has just started waits for a call: running members contact a restarted seed, so that it creates no second register.</summary>
internal enum StartupListenPeriod
{
    /// <summary>The node finds all members itself, so they need not call it.</summary>
    None,

    /// <summary><see cref="BootstrapTiming.StartDelay"/>.</summary>
    Brief,

    /// <summary><see cref="BootstrapTiming.VolatileStartDelay"/>, or briefly with a data directory.</summary>
    Long,
}
