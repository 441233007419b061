namespace Gossip.Coordination;

/// <summary>
/// The copy of a backup on a machine without a writable temporary folder. It grows in chunks. A <see cref="MemoryStream"/> doubles its array, and so
/// allocates up to four times its content, in a container whose memory limit the tool shares with a silo.
/// </summary>
internal sealed class ChunkedMemoryBuffer : Stream
{
    /// <summary>Enough for each export that fits in a store. An entry is smaller in a backup than the store counts it, and the header is one frame.</summary>
    public const int MaxBytes = BackupFormat.MaxSize + BackupFormat.MaxFrameBytes;

    /// <summary>Large enough for the large object heap, where the garbage collector does not copy a chunk.</summary>
    private const int ChunkBytes = 256 * 1024;

    private readonly List<byte[]> _chunks = [];
    private long _length;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => true;

    public override long Length => _length;

    public override long Position { get; set; }

    public override int Read(Span<byte> buffer)
    {
        if (Position >= _length)
        {
            return 0;
        }

        var rest = GetRestOfChunk();
        var count = (int)Math.Min(Math.Min(buffer.Length, rest.Length), _length - Position);
        rest[..count].CopyTo(buffer);
        Position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(Read(buffer.Span));
    }

    /// <exception cref="IOException">The copy would exceed <see cref="MaxBytes"/>.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        var end = Position + buffer.Length;
        if (end > MaxBytes)
        {
            throw new IOException($"The folder '{Path.GetTempPath()}' is not writable, and a copy in memory is limited to {MaxBytes} bytes.");
        }

        while ((long)_chunks.Count * ChunkBytes < end)
        {
            _chunks.Add(new byte[ChunkBytes]);
        }

        while (!buffer.IsEmpty)
        {
            var rest = GetRestOfChunk();
            var count = Math.Min(buffer.Length, rest.Length);
            buffer[..count].CopyTo(rest);
            buffer = buffer[count..];
            Position += count;
        }

        _length = Math.Max(_length, end);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => Position = origin switch
    {
        SeekOrigin.Begin => offset,
        SeekOrigin.Current => Position + offset,
        _ => _length + offset,
    };

    public override void SetLength(long value) => throw new NotSupportedException();

    private Span<byte> GetRestOfChunk() => _chunks[(int)(Position / ChunkBytes)].AsSpan((int)(Position % ChunkBytes));
}
