using System.Buffers;
using System.IO.Pipelines;

namespace Gossip.ByteStreams;

/// <summary>The reader of a stream's input. It reports consumed bytes to the stream, which grants flow-control credit for them.</summary>
internal sealed class StreamInput(PipeReader pipe, GossipStream stream) : PipeReader
{
    private ReadOnlySequence<byte> _lastBuffer;

    public override bool TryRead(out ReadResult result)
    {
        var read = pipe.TryRead(out result);
        _lastBuffer = result.Buffer;
        return read;
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reading = pipe.ReadAsync(cancellationToken);
        return reading.IsCompletedSuccessfully ? new ValueTask<ReadResult>(OnRead(reading.Result)) : AwaitAsync(reading);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        var count = _lastBuffer.Slice(_lastBuffer.Start, consumed).Length;
        var needsMore = count < _lastBuffer.Length && _lastBuffer.Slice(examined).IsEmpty;
        _lastBuffer = default;
        pipe.AdvanceTo(consumed, examined);
        stream.OnConsumed(count, needsMore);
    }

    public override void CancelPendingRead() => pipe.CancelPendingRead();

    /// <summary>Ends reading. If the sender has not finished yet, it is told to stop, with the exception as the reason.</summary>
    public override void Complete(Exception? exception = null)
    {
        _lastBuffer = default;
        stream.OnInputCompleted(exception);
        pipe.Complete();
    }

    private async ValueTask<ReadResult> AwaitAsync(ValueTask<ReadResult> reading) => OnRead(await reading.ConfigureAwait(false));

    private ReadResult OnRead(ReadResult result)
    {
        _lastBuffer = result.Buffer;
        return result;
    }
}
