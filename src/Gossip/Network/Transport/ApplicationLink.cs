using System.Net;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// A link over a <see cref="Stream"/> that the application supplies. A stream cannot be half-closed. After sending its last byte, the connection therefore
/// waits for the peer to close, and closes anyway when the close timeout expires.
/// </summary>
internal sealed class ApplicationLink(Stream stream, NodeEndpoint remote) : IByteLink
{
    private bool _hasStartedReading;

    public NodeEndpoint RemoteEndpoint => remote;

    /// <summary>An application's stream may carry each write as one message of another protocol, such as a WebSocket.</summary>
    public bool ReceivesWholeSegments => true;

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        using var registration = DisposeOnCancellation(cancellationToken);
        try
        {
            var count = await stream.ReadAsync(buffer[..Math.Min(buffer.Length, IByteLink.MaxSegmentRead)], cancellationToken).ConfigureAwait(false);
            ThrowIfPeerHasTls(buffer.Span[..count]);
            return count;
        }
        catch (Exception e) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(e.Message, e, cancellationToken);
        }
    }

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        using var registration = DisposeOnCancellation(cancellationToken);
        try
        {
            await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
            await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(e.Message, e, cancellationToken);
        }
    }

    public ValueTask CompleteAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public void Dispose() => stream.Dispose();

    /// <summary>The stream may lead to the port of a node with TLS, which answers with an alert.</summary>
    private void ThrowIfPeerHasTls(ReadOnlySpan<byte> received)
    {
        if (!_hasStartedReading && TlsRecord.IsRecordInsteadOfFrame(received))
        {
            throw TlsRefusedException.LocalHasNoTls(remote);
        }

        _hasStartedReading |= !received.IsEmpty;
    }

    /// <summary>
    /// Disposes the stream on cancellation. Many streams ignore the token, and a pending read would otherwise delay the shutdown of the node forever.
    /// </summary>
    private CancellationTokenRegistration DisposeOnCancellation(CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(static stream => ((Stream)stream!).Dispose(), stream);
}

/// <summary>Dials with the application's <see cref="IGossipDialer"/>. If that returns null, falls back to the built-in dialer.</summary>
/// <param name="dialer">The application's dialer.</param>
/// <param name="fallback">The built-in dialer.</param>
/// <param name="tls">Establishes TLS on the application's streams, or null.</param>
internal sealed class ApplicationDialer(IGossipDialer dialer, LinkDialer fallback, TlsLinks? tls = null)
{
    public ILinkOpening Dial(NodeEndpoint peer) => new LazyLink(peer, OpenAsync);

    private async ValueTask<IByteLink> OpenAsync(NodeEndpoint peer, CancellationToken cancellationToken)
    {
        IPEndPoint? address = peer.HasSocket ? peer.ToIPEndPoint() : null;
        var dialTask = dialer.DialAsync(address, peer.Web?.Uri, cancellationToken).AsTask();
        try
        {
            if (await dialTask.WaitAsync(cancellationToken).ConfigureAwait(false) is { } stream)
            {
                return new ApplicationLink(tls is null ? stream : await tls.SecureAsync(stream, peer, cancellationToken).ConfigureAwait(false), peer);
            }
        }
        catch (OperationCanceledException)
        {
            _ = DisposeLateStreamAsync(dialTask); // the dialer may ignore the token and still open a stream
            throw;
        }

        using var opening = fallback(peer);
        return await opening.OpenAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async Task DisposeLateStreamAsync(Task<Stream?> dialTask)
    {
        await ((Task)dialTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (dialTask.IsCompletedSuccessfully && await dialTask.ConfigureAwait(false) is { } lateStream)
        {
            await lateStream.DisposeAsync().ConfigureAwait(false);
        }
    }
}
