using System.IO.Pipelines;

namespace Gossip.ByteStreams;

/// <summary>The writer of a stream's output. It tells the stream when there are bytes to send.</summary>
internal sealed class StreamOutput(PipeWriter pipe, GossipStream stream) : PipeWriter
{
    public override bool CanGetUnflushedBytes => pipe.CanGetUnflushedBytes;

    public override long UnflushedBytes => pipe.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => pipe.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => pipe.GetSpan(sizeHint);

    public override void Advance(int bytes) => pipe.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flushing = pipe.FlushAsync(cancellationToken);
        stream.OnWritten();
        return flushing;
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        var writing = pipe.WriteAsync(source, cancellationToken);
        stream.OnWritten();
        return writing;
    }

    public override void CancelPendingFlush() => pipe.CancelPendingFlush();

    /// <summary>
    /// Ends this direction after the last byte. If an exception is passed, the direction ends immediately, and reads on the other side fail.
    /// </summary>
    public override void Complete(Exception? exception = null)
    {
        pipe.Complete();
        stream.OnOutputCompleted(exception);
    }
}
