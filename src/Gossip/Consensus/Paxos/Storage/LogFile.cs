using Microsoft.Win32.SafeHandles;

namespace Gossip.Paxos;

/// <summary>A log or a large checkpoint that is open for writing. Each frame is durable before the next one is written.</summary>
/// <param name="directory">The directory of the file.</param>
/// <param name="handle">The file, which has no bytes after its last frame.</param>
/// <param name="file">What the file holds so far.</param>
/// <param name="sequence">The sequence number of the next frame.</param>
internal sealed class LogFile(StorageDirectory directory, SafeFileHandle handle, StoredFile file, long sequence) : IDisposable
{
    private const int MinReserve = 64 * 1024;

    /// <summary>The reserve should last for this many frames, so that few flushes extend the file.</summary>
    private const int ReservedFrames = 16;

    /// <summary>
    /// Zeros that extend the log beyond its last frame, so that the next frames do not change the size of the file. On ext4, that saves a third to a half of
    /// the time of a flush. Recovery removes the zeros, as it would remove an incomplete frame.
    /// </summary>
    private static readonly byte[] Reserve = new byte[256 * 1024];

    private readonly byte[] _header = new byte[LogFrame.HeaderSize];
    private readonly StoredFile _file = file;
    private long _fileBytes = file.Bytes;

    /// <summary>The length of the durable frames.</summary>
    public long Bytes { get; private set; } = file.Bytes;

    /// <summary>The durable frames.</summary>
    public StoredFile Written => _file with { Bytes = Bytes };

    /// <summary>The sequence number of the next frame.</summary>
    public long Sequence { get; private set; } = sequence;

    public void Append(ReadOnlyMemory<byte> payload, bool preallocates = false)
    {
        var end = Bytes + LogFrame.HeaderSize + payload.Length;
        var isWorthZeros = preallocates && payload.Length <= MinReserve;
        if (isWorthZeros && end > _fileBytes)
        {
            var reserved = Math.Clamp(ReservedFrames * payload.Length, MinReserve, Reserve.Length);
            RandomAccess.Write(handle, Reserve.AsSpan(0, reserved), end);
            _fileBytes = end + reserved;
        }

        LogFrame.WriteHeader(_header, Sequence, payload.Span);
        RandomAccess.Write(handle, [_header, payload], Bytes);
        directory.Flush(handle);
        Bytes = end;
        Sequence++;
    }

    public void Dispose() => handle.Dispose();
}
