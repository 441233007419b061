using System.IO.Pipelines;

namespace Gossip.ByteStreams;

/// <summary>
/// Decompresses the input of a stream. It decompresses only as much as the reader asks for, so a small malicious input cannot exhaust memory.
/// </summary>
internal sealed class CompressedInput : PipeReader
{
    private readonly PipeReader _compressed;
    private readonly Stream _decompressor;
    private readonly PipeReader _decompressed;
    private readonly GossipStream _stream;
    private bool _isComplete;

    public CompressedInput(PipeReader compressed, StreamCompression compression, GossipStream stream)
    {
        _compressed = compressed;
        _stream = stream;
        _decompressor = compression.Decompress(compressed.AsStream(leaveOpen: true));
        _decompressed = Create(_decompressor, new StreamPipeReaderOptions(leaveOpen: true));
    }

    public override bool TryRead(out ReadResult result) => _decompressed.TryRead(out result);

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _decompressed.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException && !_isComplete)
        {
            var ending = StreamTermination.ProtocolViolation($"the received bytes cannot be decompressed: {e.Message}");
            _stream.Fail(ending);
            throw new StreamAbortedException(_stream.Peer, ending);
        }
    }

    public override void AdvanceTo(SequencePosition consumed) => _decompressed.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _decompressed.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _decompressed.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        if (!_isComplete)
        {
            _isComplete = true;
            _compressed.Complete(exception);
            _decompressed.Complete();
            _decompressor.Dispose();
        }
    }
}
