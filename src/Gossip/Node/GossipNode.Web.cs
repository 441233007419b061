using System.Net;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip;

public sealed partial class GossipNode
{
    /// <summary>
    /// Accepts a connection that another node opened with an <see cref="IGossipDialer"/>. The caller is responsible for deciding which connections to allow.
    /// </summary>
    /// <param name="stream">A duplex stream. The node takes ownership of it.</param>
    /// <param name="remote">The address of the other side, for logs. Default: null.</param>
    /// <param name="cancellationToken">Closes the stream and ends the connection.</param>
    /// <returns>
    /// A task that completes when the connection ends. Its result is false if the node had reached its connection limit and closed the stream.
    /// </returns>
    /// <exception cref="GossipStateException">The node is not running. The stream is left unchanged.</exception>
    public Task<bool> AcceptAsync(Stream stream, EndPoint? remote = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(stream);
        var link = new ApplicationLink(stream, remote is IPEndPoint ip ? NodeEndpoint.From(ip) : NodeEndpoint.NotListening);
        return _context.GetRunningRuntime(nameof(AcceptAsync)).Sockets.Accept(link, new OperationCanceledException(cancellationToken), cancellationToken);
    }

    /// <summary>Whether the node can currently accept another connection from a web server.</summary>
    internal bool CanAcceptLink =>
        State is GossipNodeState.Starting or GossipNodeState.Running or GossipNodeState.Stopping && RuntimeOrNull?.Sockets.HasRoom == true;

    /// <summary>
    /// Accepts a connection from a web server. Cancelling <paramref name="closing"/> closes the connection. The task completes when the connection ends.
    /// </summary>
    internal Task AcceptAsync(IByteLink link, CancellationToken closing)
    {
        if (RuntimeOrNull is { } runtime)
        {
            return runtime.Sockets.Accept(link, closeToken: closing);
        }

        link.Dispose();
        return Task.CompletedTask;
    }
}
