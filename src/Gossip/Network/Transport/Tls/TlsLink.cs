using System.Net.Security;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A link over TLS on a TCP socket.</summary>
internal sealed class TlsLink(SslStream stream, EventLoopSocket socket, NodeId peer) : IByteLink
{
    public NodeEndpoint RemoteEndpoint => socket.Remote;

    public int LocalPort => socket.LocalPort;

    public bool IsMarked => socket.IsMarked;

    public NodeId RemoteNode => peer;

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => stream.ReadAsync(buffer, cancellationToken);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => stream.WriteAsync(bytes, cancellationToken);

    public async ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        await stream.ShutdownAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        socket.Complete();
    }

    public void Dispose() => stream.Dispose();
}
