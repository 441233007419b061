using System.Net;

namespace Gossip;

/// <summary>
/// Lets the application open the connections to other nodes itself, for example through an overlay network. Assign an implementation to
/// <see cref="GossipOptions.Dialer"/>. On the accepting node, the application passes each accepted stream to
/// <see cref="GossipNode.AcceptAsync(Stream, EndPoint, CancellationToken)"/>.
/// </summary>
public interface IGossipDialer
{
    /// <summary>Opens a connection to a node. The method can be called for several nodes at the same time.</summary>
    /// <param name="address">The node's IP address and port, or null if the node has none.</param>
    /// <param name="webAddress">
    /// The node's URL, or null if the node has none. If this dialer returns a stream, the library never connects to the URL itself. The URL can then be any
    /// name that the dialer understands.
    /// </param>
    /// <param name="cancellationToken">Fires when the dial times out or is no longer needed.</param>
    /// <returns>A two-way stream that delivers bytes in order, or null to let the library dial the node itself. The library disposes the stream.</returns>
    /// <remarks>If this method throws, the node is considered unreachable.</remarks>
    ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken);
}
