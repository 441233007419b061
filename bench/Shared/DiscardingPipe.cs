using System.IO.Pipelines;

namespace Benchmarks;

/// <summary>The transport of a SignalR client that only counts its messages.</summary>
internal sealed class DiscardingPipe(Func<bool>? count) : PipeWriter, IDuplexPipe
{
    private readonly byte[] _buffer = new byte[1024];

    public PipeReader Input { get; } = PipeReader.Create(Stream.Null);

    public PipeWriter Output => this;

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        count?.Invoke();
        return default;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer;

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer;

    public override void Advance(int bytes)
    {
    }

    public override void CancelPendingFlush()
    {
    }

    public override void Complete(Exception? exception = null)
    {
    }
}
