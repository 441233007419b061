using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>Specifies which nodes create a cluster's first register.</summary>
internal enum BootstrapKind
{
    /// <summary>This node never creates the register. It waits for an existing one.</summary>
    Never,

    /// <summary>A majority of the nodes at the listed addresses creates the register.</summary>
    Listed,

    /// <summary>This node creates the register alone, as its options specify.</summary>
    Alone,

    /// <summary>For nodes that are started on one machine without options: the node with the lowest port creates the register alone.</summary>
    Developer,

    /// <summary>Nodes that discover each other create the register, once a configured number of them is present.</summary>
    Expected,
}

/// <summary>The bootstrap options of a node.</summary>
/// <param name="Kind">Which nodes create the register.</param>
/// <param name="Nodes">The addresses of the bootstrap nodes, for <see cref="BootstrapKind.Listed"/>.</param>
/// <param name="Expected">The number of nodes that must be present, for <see cref="BootstrapKind.Expected"/>.</param>
/// <param name="MaxNodes">The maximum number of nodes that may take part, for <see cref="BootstrapKind.Expected"/>.</param>
internal sealed record BootstrapPlan(BootstrapKind Kind, ImmutableArray<NodeEndpoint> Nodes, int Expected = 0, int MaxNodes = 0)
{
    public static BootstrapPlan Never { get; } = new(BootstrapKind.Never, []);

    /// <summary>
    /// For <see cref="BootstrapKind.Listed"/>: whether the node inferred the list by adding itself to seeds that name only other nodes. The other nodes may
    /// do the same with different seeds, so the list is valid only if all nodes in it arrive at the same list.
    /// </summary>
    public bool IsInferred { get; init; }

    /// <summary>For <see cref="BootstrapKind.Alone"/>: addresses or names of nodes that may know a register, and are therefore asked first.</summary>
    public ImmutableArray<string> Seeds { get; init; } = [];

    /// <summary>For <see cref="BootstrapKind.Developer"/>: the interface on which the node itself has bound its advertised address. Otherwise null.</summary>
    public ILoopback? Loopback { get; init; }

    /// <summary>
    /// For <see cref="BootstrapKind.Alone"/>: gets the platform's list of all nodes, whose <see cref="ListConsent"/> is needed. A first register also needs
    /// <see cref="MaxNodes"/> on it. Null if the seeds are no such list.
    /// </summary>
    public Func<NodeList>? ReadList { get; init; }
}
