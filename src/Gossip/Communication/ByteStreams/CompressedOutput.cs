using System.Buffers;
using System.IO.Pipelines;
using Gossip.Transport;

namespace Gossip.ByteStreams;

/// <summary>
/// Compresses the output of a stream. Written bytes are compressed immediately into the underlying pipe, which buffers them until the next flush. A
/// flush is therefore the only operation that can wait.
/// </summary>
internal sealed class CompressedOutput(PipeWriter compressed, StreamCompression compression) : PipeWriter
{
    private const int BufferSize = 4096;

    private readonly Stream _compressor = compression.Compress(new Sink(compressed));
    private byte[] _buffer = new byte[BufferSize];
    private long _unflushed;
    private bool _isComplete;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_isComplete)
        {
            throw new InvalidOperationException("The output of the stream is complete, and cannot be written to.");
        }

        if (sizeHint > _buffer.Length)
        {
            _buffer = new byte[sizeHint];
        }

        return _buffer;
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        _compressor.Write(_buffer.AsSpan(0, bytes));
        _unflushed += bytes;
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_unflushed > 0 && !_isComplete)
        {
            _unflushed = 0;
            _compressor.Flush(); // only writes to the pipe's buffer, so it never blocks
        }

        return compressed.FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush() => compressed.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        if (!_isComplete)
        {
            _isComplete = true;
            _compressor.Dispose(); // writes the last bytes
            compressed.Complete(exception);
        }
    }

    /// <summary>Writes to a pipe without flushing it.</summary>
    private sealed class Sink(PipeWriter pipe) : SequentialStream
    {
        public override bool CanRead => false;

        public override void Write(ReadOnlySpan<byte> buffer) => pipe.Write(buffer);

        public override void Write(byte[] buffer, int offset, int count) => pipe.Write(buffer.AsSpan(offset, count));

        public override void Flush()
        {
            // CompressedOutput.FlushAsync flushes the pipe.
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
