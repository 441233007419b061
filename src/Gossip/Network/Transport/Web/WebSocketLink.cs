using System.Net.WebSockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A link over a WebSocket. The bytes travel in binary messages, whose boundaries have no meaning. A close frame ends one direction.</summary>
internal sealed class WebSocketLink(WebSocket socket, NodeEndpoint remote) : IByteLink
{
    /// <summary>
    /// The interval of keep-alive frames on an idle link. They are needed because many proxies close a connection after a minute without traffic.
    /// </summary>
    public static readonly TimeSpan KeepAlivePeriod = TimeSpan.FromSeconds(15);

    public NodeEndpoint RemoteEndpoint => remote;

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            var received = await socket.ReceiveAsync(buffer[..Math.Min(buffer.Length, IByteLink.MaxSegmentRead)], cancellationToken).ConfigureAwait(false);
            switch (received.MessageType)
            {
                case WebSocketMessageType.Close:
                    return 0;
                case WebSocketMessageType.Text:
                    throw new InvalidDataException("The peer sent a text message, so it is not a gossip node.");
            }

            if (received.Count > 0)
            {
                return received.Count; // an empty message does not end the stream
            }
        }
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, cancellationToken);

    public ValueTask CompleteAsync(CancellationToken cancellationToken) =>
        new(socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken));

    public void Dispose() => socket.Dispose();
}
