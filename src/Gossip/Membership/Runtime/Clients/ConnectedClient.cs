using System.Net;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>A client that has a connection to this node. See <see cref="IGossipMembers.Clients"/>.</summary>
/// <param name="Instance">The id and generation of the client.</param>
/// <param name="Address">The address that the client's connection came from, or null if it is unknown. It can be that of a proxy or a NAT router.</param>
/// <param name="Since">The time at which this node listed the client.</param>
public sealed record ConnectedClient(NodeInstance Instance, [property: JsonConverter(typeof(GossipJsonConverter))] IPEndPoint? Address, DateTimeOffset Since)
{
    /// <summary>Gets the id of the client, for <see cref="Target.Node"/> and for requests.</summary>
    public NodeId Id => Instance.Id;
}

/// <summary>Reports that a client has connected to this node, or is no longer connected to it.</summary>
/// <param name="Kind"><see cref="ClusterChangeKind.Added"/> or <see cref="ClusterChangeKind.Removed"/>.</param>
/// <param name="Client">The client.</param>
public sealed record ClientChanged(ClusterChangeKind Kind, ConnectedClient Client) : NodeEvent;
