using System.Collections.Immutable;
using System.Net;

namespace Gossip;

/// <summary>What one node knows about the cluster's table at one moment; see <see cref="GossipNode.GetTableStatusAsync"/>.</summary>
/// <remarks>
/// The status comes from what the node knows already, without a request to other nodes. It may be seconds old, and a disconnected node reports
/// the others as missing. Only a read proves that there is a quorum.
/// </remarks>
public sealed record TableStatus
{
    /// <summary>Whether the node knows a table. Until then calls wait, and <see cref="Diagnosis"/> names the nodes that they wait for.</summary>
    public bool IsFounded => Incarnation != Guid.Empty;

    /// <summary>The identifier of the table, created together with it. Empty while there is no table.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>The number of the current group of voters, from 1. It rises with each change of the group. 0 while there is no table.</summary>
    public required long Epoch { get; init; }

    /// <summary>The voters, usually three. A majority of them must agree to each change. Empty while there is no table.</summary>
    public required ImmutableArray<TableAcceptor> Acceptors { get; init; }

    /// <summary>Whether a majority of the voters is available, as far as this node knows.</summary>
    public bool HasQuorum => Acceptors.Count(static acceptor => acceptor.State == TableAcceptorState.Serving) > Acceptors.Length / 2;

    /// <summary>Whether this node is one of the voters.</summary>
    public bool IsVoter { get; init; }

    /// <summary>Whether this node is the coordinator, which commits the changes of all nodes, as far as it knows.</summary>
    /// <remarks>
    /// Usually one node is the coordinator. There can be none and, for a moment, two. Any node can take over at any time, and only the
    /// speed of writes depends on it.
    /// </remarks>
    public bool IsCoordinator { get; init; }

    /// <summary>The highest version number that the node knows, or null when it knows none. See <see cref="TableVersion.Number"/>.</summary>
    public required int? KnownVersion { get; init; }

    /// <summary>The problem and the nodes that cause it, as text for people. Empty when all voters are available.</summary>
    public required string Diagnosis { get; init; }

    /// <summary>
    /// The status of locks and store, whose voters are separate from those of the table. Null while this node takes no part in them; see
    /// <see cref="GossipNode.GetCoordinationStatusAsync"/>.
    /// </summary>
    public TableStatus? Coordination { get; init; }

    /// <summary>Whether this node is one of the voters; see <see cref="IsVoter"/>.</summary>
    [Obsolete("Use IsVoter.")]
    public bool HasSeat { get => IsVoter; init => IsVoter = value; }

    /// <summary>Whether this node is the coordinator; see <see cref="IsCoordinator"/>.</summary>
    [Obsolete("Use IsCoordinator.")]
    public bool IsInCharge { get => IsCoordinator; init => IsCoordinator = value; }

    /// <summary>Whether the table waits only for nodes that this node has never met, because they have not started yet.</summary>
    internal bool WaitsForNodes { get; init; }
}

/// <summary>One voter of the table: a node with one particular store.</summary>
/// <param name="Node">The node.</param>
/// <param name="Address">The endpoint of the node; null when this node does not know it.</param>
/// <param name="IsDurable">Whether the store survives a restart of the node; null when this node does not know it.</param>
/// <param name="State">The state of the voter, as this node knows it.</param>
public sealed record TableAcceptor(NodeId Node, IPEndPoint? Address, bool? IsDurable, TableAcceptorState State);
