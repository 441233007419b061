namespace Gossip.Tests.Coordination;

/// <summary>A stream in memory that lets a test act before each read or write.</summary>
internal sealed class WatchedStream : MemoryStream
{
    public WatchedStream(byte[]? content = null)
    {
        Write(content);
        Position = 0;
    }

    public bool IsSeekable { get; init; } = true;

    public override bool CanSeek => IsSeekable;

    /// <summary>How often the stream has been read from its start.</summary>
    public int Passes { get; private set; }

    public Func<WatchedStream, Task>? BeforeEach { get; init; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Passes += Position == 0 ? 1 : 0;
        await (BeforeEach?.Invoke(this) ?? Task.CompletedTask);
        return await base.ReadAsync(buffer, cancellationToken);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await (BeforeEach?.Invoke(this) ?? Task.CompletedTask);
        await base.WriteAsync(buffer, cancellationToken);
    }
}
