using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>A node's bootstrap mode, with the settings that this mode needs.</summary>
/// <param name="Mode">The mode.</param>
/// <param name="Nodes">The addresses of the bootstrap nodes, if the seeds name them.</param>
/// <param name="InitialNodes">The configured number of nodes with which the cluster begins, or 0.</param>
internal sealed record BootstrapPlan(BootstrapMode Mode, ImmutableArray<NodeEndpoint> Nodes, int InitialNodes = 0)
{
    public static BootstrapPlan Never { get; } = new(BootstrapMode.Never, []);

    /// <summary>The number of nodes that must all agree, if they are only counted. Otherwise 0.</summary>
    public int Expected => Mode.Quorum == BootstrapQuorum.Counted ? InitialNodes : 0;

    /// <summary>For <see cref="BootstrapMode.Alone"/>: addresses or names of nodes that may know a register, and are therefore asked first.</summary>
    public ImmutableArray<string> Seeds { get; init; } = [];

    /// <summary>For <see cref="LossProof.FreePort"/>: the interface on which the node itself has bound its advertised address. Otherwise null.</summary>
    public ILoopback? Loopback { get; init; }

    /// <summary>For <see cref="BootstrapMode.Platform"/>: gets the list of all nodes. A first register needs <see cref="InitialNodes"/> on it.</summary>
    public Func<NodeList> ReadList { get; init; } = static () => new();

    /// <summary>Whether the first voters are the other members. A tool's node is about to end, so it must never have the only copy.</summary>
    public bool IsForOthers { get; init; }

    /// <summary>Whether the node creates no first register beside a member that leaves it to an operator, and has a data directory.</summary>
    public bool YieldsToDisks { get; init; }

    /// <summary>For <see cref="BootstrapMode.Manual"/>: a new name for each recovery, so that earlier votes of the acceptor cannot block it.</summary>
    public string? SlotName { get; init; }
}
