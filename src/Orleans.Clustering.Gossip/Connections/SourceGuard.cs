using System.Net;
using Gossip.Primitives;
using Gossip.Transport;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime.Messaging;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets Orleans' ports admit the same networks and local users as the node's own port. The node logs each refusal.</summary>
/// <param name="networks">The check of <c>AllowedNetworks</c>, or null.</param>
/// <param name="users">The check of a node without a key, or null.</param>
internal sealed class SourceGuard(Predicate<NodeEndpoint>? networks, LocalUserFilter? users) : IConnectionMiddleware
{
    public Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next) =>
        ConnectionGuard.IsInMemory(context) || Admits(context) ? next(context) : Task.CompletedTask;

    private bool Admits(ConnectionContext connection)
    {
        if (connection.RemoteEndPoint is not IPEndPoint remote)
        {
            return true; // the application has replaced Orleans' sockets
        }

        return networks?.Invoke(NodeEndpoint.From(remote)) != false && users?.AdmitsConnection(remote, connection.LocalEndPoint as IPEndPoint) != false;
    }
}
