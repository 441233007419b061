using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The socket stream that TLS runs on. It checks the first bytes received, so that a peer without TLS is recognised at once.</summary>
internal sealed class TlsSocketStream : NetworkStream
{
    private bool _hasStartedReading;

    public TlsSocketStream(Socket socket)
        : base(socket, ownsSocket: true)
    {
        try
        {
            socket.NoDelay = true;
            Remote = NodeEndpoint.From((IPEndPoint)socket.RemoteEndPoint!);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public NodeEndpoint Remote { get; }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasStartedReading || buffer.Length < TlsRecord.HeaderSize ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _hasStartedReading = true;
        var count = await this.ReadAtLeastAsync(buffer, TlsRecord.HeaderSize, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        if (count == 0 || TlsRecord.StartsWithHeader(buffer.Span[..count]))
        {
            return count;
        }

        await WriteAsync(TlsRecord.UnexpectedMessageAlert, cancellationToken).ConfigureAwait(false);
        throw TlsRefusedException.RemoteHasNoTls(Remote);
    }
}
