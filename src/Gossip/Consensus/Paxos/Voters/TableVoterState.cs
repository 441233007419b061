using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>The state of a voter, as this node knows it.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TableVoterState>))]
public enum TableVoterState
{
    /// <summary>The voter's node is running, and still has the storage that holds its votes.</summary>
    Serving = 0,

    /// <summary>
    /// The voter's node is dead, unreachable or stopped, and may return. If not, another node replaces it, provided that a majority of the voters is
    /// still available. Without such a node, a failed voter stays on the list; see <see cref="GossipNode.RemoveVoterAsync"/>.
    /// </summary>
    Missing = 1,

    /// <summary>
    /// The voter's node is running, but does not answer the coordinator (the node that proposes changes). The voter's disk may be hanging. Only the coordinator
    /// sees this state.
    /// </summary>
    Silent = 2,

    /// <summary>
    /// The voter's node does not vote. It has lost its storage, cannot write to the storage, or has withdrawn its vote, for example because it is stopping.
    /// Another node replaces it, provided that a majority of the voters is still available.
    /// </summary>
    Lost = 3,
}
