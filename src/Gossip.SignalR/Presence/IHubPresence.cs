using Microsoft.AspNetCore.SignalR;

namespace Gossip;

/// <summary>Tells who is connected to a hub, on all nodes. The answers come from this node's memory. Thread-safe.</summary>
/// <remarks>That memory fills just after the node starts, and lags behind a slow node.</remarks>
/// <typeparam name="THub">The hub.</typeparam>
public interface IHubPresence<THub>
    where THub : Hub
{
    /// <summary>Lists connections, in no particular order. Those of a node that has crashed are listed until it is declared dead.</summary>
    /// <param name="user">Only the connections of this user (<see cref="HubCallerContext.UserIdentifier"/>). Default: those of all users.</param>
    /// <param name="group">Only the connections in this group. Default: in any group or none.</param>
    /// <returns>The connections. A user has one for each open page or device.</returns>
    IReadOnlyList<PresentConnection> List(string? user = null, string? group = null);

    /// <summary>Yields each connection that <see cref="List"/> would return, and then each one that enters or leaves that list.</summary>
    /// <param name="user">Only the connections of this user. Default: those of all users.</param>
    /// <param name="group">Only the connections in this group. Default: in any group or none.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes. A slow reader does not hear of a connection that came and went meanwhile.</returns>
    IAsyncEnumerable<PresenceChange> WatchAsync(string? user = null, string? group = null, CancellationToken cancellationToken = default);
}

/// <summary>A client's connection to a hub.</summary>
/// <param name="Id">The id of the connection, as in <c>Clients.Client(id)</c>.</param>
/// <param name="User">The user, as in <c>Clients.User(user)</c>. Null if the client has not signed in.</param>
/// <param name="Node">The node that the client is connected to.</param>
public sealed record PresentConnection(string Id, string? User, NodeId Node);

/// <summary>A connection has come or gone.</summary>
/// <param name="Connection">The connection.</param>
/// <param name="IsPresent">False if it has closed, has left the watched group, or its node has died.</param>
public sealed record PresenceChange(PresentConnection Connection, bool IsPresent);
