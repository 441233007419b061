using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A link over a TCP socket.</summary>
internal sealed class SocketLink : IByteLink
{
    private readonly Socket _socket;
    private bool _hasStartedReading;

    /// <summary>Takes ownership of a connected socket.</summary>
    /// <exception cref="SocketException">The peer has already disconnected.</exception>
    public SocketLink(Socket socket)
    {
        _socket = socket;
        try
        {
            socket.NoDelay = true;
            RemoteEndpoint = NodeEndpoint.From((IPEndPoint)socket.RemoteEndPoint!);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public NodeEndpoint RemoteEndpoint { get; }

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        _hasStartedReading ? _socket.ReceiveAsync(buffer, SocketFlags.None, cancellationToken) : ReceiveFirstAsync(buffer, cancellationToken);

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[await _socket.SendAsync(bytes, SocketFlags.None, cancellationToken).ConfigureAwait(false)..];
        }
    }

    public ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        _socket.Shutdown(SocketShutdown.Send);
        return ValueTask.CompletedTask;
    }

    public void Dispose() => _socket.Dispose();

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
            bytesRead = await _socket.ReceiveAsync(buffer[count..], SocketFlags.None, cancellationToken).ConfigureAwait(false);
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

/// <summary>Dials a TCP connection.</summary>
internal sealed class SocketDial(NodeEndpoint target) : ILinkOpening
{
    public async ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) =>
        new SocketLink(await ConnectAsync(target, cancellationToken).ConfigureAwait(false));

    public void Dispose()
    {
        // There is nothing to release, because the caller of OpenAsync owns the link.
    }

    /// <summary>Connects a socket to <paramref name="target"/>.</summary>
    /// <exception cref="SocketException">The target does not answer.</exception>
    public static async ValueTask<Socket> ConnectAsync(NodeEndpoint target, CancellationToken cancellationToken)
    {
        var endpoint = target.ToIPEndPoint();
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);

            // A dial to a closed local port can use that port as its source, and so connect to itself.
            return endpoint.Equals(socket.LocalEndPoint) ? throw new SocketException((int)SocketError.ConnectionRefused) : socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>An accepted TCP connection.</summary>
internal sealed class AcceptedSocket(Socket socket) : ILinkOpening
{
    public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) => ValueTask.FromResult<IByteLink>(new SocketLink(socket));

    public void Dispose() => socket.Dispose();
}
