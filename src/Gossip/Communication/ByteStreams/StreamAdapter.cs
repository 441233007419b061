using System.IO.Pipelines;
using Gossip.Transport;

namespace Gossip.ByteStreams;

/// <summary>
/// Wraps a <see cref="GossipStream"/> as a <see cref="Stream"/>. It reports errors as <see cref="IOException"/>, because that is what callers of a
/// <see cref="Stream"/> expect.
/// </summary>
internal sealed class StreamAdapter(GossipStream stream) : SequentialStream
{
    private readonly Stream _input = stream.Input.AsStream(leaveOpen: true);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await _input.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (StreamAbortedException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            ThrowIfCanceledOrCompleted(await stream.Output.WriteAsync(buffer, cancellationToken).ConfigureAwait(false), cancellationToken);
        }
        catch (StreamAbortedException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        try
        {
            ThrowIfCanceledOrCompleted(await stream.Output.FlushAsync(cancellationToken).ConfigureAwait(false), cancellationToken);
        }
        catch (StreamAbortedException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // The synchronous methods of Stream are expected to block.
    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) => WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Flush() => FlushAsync(CancellationToken.None).GetAwaiter().GetResult();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            stream.Release();
        }

        base.Dispose(disposing);
    }

    private static void ThrowIfCanceledOrCompleted(FlushResult result, CancellationToken cancellationToken)
    {
        if (result.IsCanceled)
        {
            throw new OperationCanceledException(cancellationToken);
        }

        if (result.IsCompleted)
        {
            throw new IOException("The other side has stopped reading this stream.");
        }
    }
}
