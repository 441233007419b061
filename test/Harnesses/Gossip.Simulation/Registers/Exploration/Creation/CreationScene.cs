using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>Three nodes that must create a register in one way, and the faults under which that way promises one register.</summary>
/// <param name="Mode">The bootstrap mode.</param>
/// <param name="Loss">What befalls the first two nodes once the register works. Null to explore the first register.</param>
/// <param name="Faults">The faults that are tried on each node, in each state.</param>
internal sealed record CreationScene(BootstrapMode Mode, Mishap? Loss, params Mishap[] Faults)
{
    /// <summary>A node that decides alone and restarts behind a cut creates a second register, as the manual says. So those ways get no cuts.</summary>
    public static SortedDictionary<string, CreationScene> All { get; } = new(StringComparer.Ordinal)
    {
        ["listed-first"] = new(BootstrapMode.Listed, null, Mishap.Restart, Mishap.Cut),
        ["listed-successor"] = new(BootstrapMode.Listed, Mishap.Restart, Mishap.Restart, Mishap.Cut),
        ["inferred-first"] = new(BootstrapMode.Inferred, null, Mishap.Restart, Mishap.Cut),
        ["inferred-successor"] = new(BootstrapMode.Inferred, Mishap.Restart, Mishap.Restart, Mishap.Cut),
        ["expected-first"] = new(BootstrapMode.Expected, null, Mishap.Restart, Mishap.Cut),
        ["expected-successor"] = new(BootstrapMode.Expected, Mishap.Restart, Mishap.Restart, Mishap.Cut),
        ["alone-first"] = new(BootstrapMode.Alone, null, Mishap.Restart),
        ["alone-successor"] = new(BootstrapMode.Alone, Mishap.Restart, Mishap.Restart),
        ["developer-first"] = new(BootstrapMode.Developer, null, Mishap.Restart),
        ["developer-successor"] = new(BootstrapMode.Developer, Mishap.Restart, Mishap.Restart),
        ["platform-first"] = new(BootstrapMode.Platform, null, Mishap.Restart, Mishap.Replace, Mishap.Cut),
        ["platform-successor"] = new(BootstrapMode.Platform, Mishap.Replace, Mishap.Restart, Mishap.Replace, Mishap.Cut),
        ["by-hand"] = new(BootstrapMode.Listed, Mishap.Replace, Mishap.Recover, Mishap.Cut),
    };

    /// <summary>Scenes whose row lacks a cell. The search must find what that cell prevents.</summary>
    public static SortedDictionary<string, CreationScene> WithBugs { get; } = new(StringComparer.Ordinal)
    {
        ["no-consent"] = All["platform-first"].Without(BootstrapConditions.ListedNodesConsent),
        ["no-lowest-port"] = All["developer-successor"].Without(BootstrapConditions.LowestPort),
        ["no-majority"] = All["listed-first"] with { Mode = BootstrapMode.Listed with { Quorum = BootstrapQuorum.Self, Conditions = [] } },
    };

    private CreationScene Without(BootstrapCondition condition) => this with { Mode = Mode with { Conditions = [.. Mode.Conditions.Except([condition])] } };
}

/// <summary>What can happen to one of the three nodes. None has a data directory.</summary>
internal enum Mishap
{
    /// <summary>It crashes, and starts again at its address.</summary>
    Restart,

    /// <summary>It is lost, and another node starts at a new address.</summary>
    Replace,

    /// <summary>It is cut off, or the present cut heals.</summary>
    Cut,

    /// <summary>An operator recovers the register there.</summary>
    Recover,
}

/// <summary>A fault, at a time since the scene began.</summary>
internal readonly record struct TimedMishap(TimeSpan At, Mishap What, int Place)
{
    public override string ToString() => FormattableString.Invariant($"{What} of node {Place} at {At.TotalSeconds:F3} s");
}
