using Gossip.Coordination;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tables;

namespace Gossip.Node;

/// <summary>The parts that <see cref="NodeStartup"/> has opened. The runtime owns the others, and disposes them.</summary>
/// <param name="Runtime">The network and the membership engine.</param>
/// <param name="InitialMetadata">The tags and metadata with which the engine starts.</param>
internal sealed record NodeComponents(NodeRuntime Runtime, IReadOnlyList<MetadataEdit> InitialMetadata)
{
    /// <summary>Null if the node has no table.</summary>
    public NodeTable? Table { get; init; }

    /// <summary>The locks and the store. Null if the node has no table.</summary>
    public NodeCoordination? Coordination { get; init; }

    /// <summary>Null unless the node is a member with a table.</summary>
    public TablePresence? TablePresence { get; init; }

    /// <summary>Null unless the node may vote, and has a zone.</summary>
    public SeedMajorityMonitor? SeedMajorityMonitor { get; init; }

    /// <summary>The node's part of the lock store. Null until the node opens it, which it does only on demand.</summary>
    public CoordinationHost? LockStore => Coordination?.Host;
}
