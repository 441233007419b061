namespace Gossip.Transport;

/// <summary>The socket stream that TLS runs on. It checks the first bytes received, so that a peer without TLS is recognised at once.</summary>
internal sealed class TlsSocketStream(EventLoopSocket socket) : SequentialStream
{
    private bool _hasStartedReading;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasStartedReading || buffer.Length < TlsRecord.HeaderSize
            ? socket.ReceiveAsync(buffer, cancellationToken)
            : ReadFirstAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        socket.SendAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Nothing is buffered.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        socket.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _hasStartedReading = true;
        var count = await this.ReadAtLeastAsync(buffer, TlsRecord.HeaderSize, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        if (count == 0 || TlsRecord.StartsWithHeader(buffer.Span[..count]))
        {
            return count;
        }

        await WriteAsync(TlsRecord.UnexpectedMessageAlert, cancellationToken).ConfigureAwait(false);
        throw TlsRefusedException.RemoteHasNoTls(socket.Remote);
    }
}
