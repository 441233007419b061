using System.IO.Pipelines;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The pipe that Orleans gets for a connection that it dials. Its first message goes to the guard, which needs it for the offer. Orleans' reads, and the flush
/// of that message, wait until the guard has chosen the real pipe.
/// </summary>
internal sealed class DeferredTransport : IDuplexPipe
{
    private readonly Pipe _first = new();
    private readonly TaskCompletionSource<IDuplexPipe> _chosen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PipeReader? _input;
    private PipeWriter _output;

    public DeferredTransport()
    {
        _output = _first.Writer;
        Input = new Reader(this);
        Output = new Writer(this);
    }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public PipeReader FirstMessage => _first.Reader;

    public void Connect(IDuplexPipe transport)
    {
        _input = transport.Input;
        _output = transport.Output;
        _chosen.SetResult(transport);
    }

    /// <summary>Fails Orleans' calls, unless <see cref="Connect"/> came first.</summary>
    public void Fail(Exception cause) => _chosen.TrySetException(cause);

    private sealed class Reader(DeferredTransport owner) : PipeReader
    {
        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            owner._input?.ReadAsync(cancellationToken) ?? ReadLaterAsync(cancellationToken);

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return owner._input?.TryRead(out result) == true;
        }

        public override void AdvanceTo(SequencePosition consumed) => owner._input!.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => owner._input!.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => owner._input?.CancelPendingRead();

        public override void Complete(Exception? exception = null) => owner._input?.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => owner._input?.CompleteAsync(exception) ?? default;

        private async ValueTask<ReadResult> ReadLaterAsync(CancellationToken cancellationToken)
        {
            var transport = await owner._chosen.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed class Writer(DeferredTransport owner) : PipeWriter
    {
        public override Memory<byte> GetMemory(int sizeHint = 0) => owner._output.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => owner._output.GetSpan(sizeHint);

        public override void Advance(int bytes) => owner._output.Advance(bytes);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            owner._chosen.Task.IsCompletedSuccessfully ? owner._output.FlushAsync(cancellationToken) : FlushFirstAsync(cancellationToken);

        public override void CancelPendingFlush() => owner._output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => owner._output.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => owner._output.CompleteAsync(exception);

        private async ValueTask<FlushResult> FlushFirstAsync(CancellationToken cancellationToken)
        {
            await owner._first.Writer.FlushAsync(cancellationToken).ConfigureAwait(false);
            await owner._chosen.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return default;
        }
    }
}
