using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A link over a TCP socket.</summary>
internal sealed class SocketLink(EventLoopSocket socket) : IByteLink
{
    private bool _hasStartedReading;

    public NodeEndpoint RemoteEndpoint => socket.Remote;

    public int LocalPort => socket.LocalPort;

    public bool IsMarked => socket.IsMarked;

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        _hasStartedReading ? socket.ReceiveAsync(buffer, cancellationToken) : ReceiveFirstAsync(buffer, cancellationToken);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => socket.SendAsync(bytes, cancellationToken);

    public ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        socket.Complete();
        return ValueTask.CompletedTask;
    }

    public void Dispose() => socket.Dispose();

    /// <summary>
    /// Receives the first bytes, and checks whether the peer uses TLS although this node does not. A peer that starts a TLS handshake is told in plain text
    /// that this node has no TLS. Any TLS peer then causes a <see cref="TlsRefusedException"/>.
    /// </summary>
    private async ValueTask<int> ReceiveFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _hasStartedReading = true;
        var count = 0;
        int bytesRead;
        do
        {
            bytesRead = await socket.ReceiveAsync(buffer[count..], cancellationToken).ConfigureAwait(false);
            count += bytesRead;
        }
        while (bytesRead > 0 && TlsRecord.IsPartialHeader(buffer.Span[..count]));

        if (!TlsRecord.IsRecordInsteadOfFrame(buffer.Span[..count]))
        {
            return count;
        }

        if (TlsRecord.IsHandshake(buffer.Span))
        {
            await SendAsync(TlsRecord.NoTlsReply, cancellationToken).ConfigureAwait(false);
        }

        throw TlsRefusedException.LocalHasNoTls(RemoteEndpoint);
    }
}

/// <summary>An accepted TCP connection.</summary>
internal sealed class AcceptedSocket(Socket socket) : ILinkOpening
{
    public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) => ValueTask.FromResult<IByteLink>(new SocketLink(new EventLoopSocket(socket)));

    public void Dispose() => socket.Dispose();
}
