using Microsoft.Win32.SafeHandles;

namespace Gossip.Agreement;

/// <summary>
/// A file that says how far the log has been flushed. A log alone cannot show whether its end is a torn write, which was never acknowledged, or damage to
/// acknowledged votes (Alagappan et al. 2018, "Protocol-Aware Recovery for Consensus-Based Storage").
/// </summary>
/// <remarks>
/// The mark is written after each flush of the log, but flushed only at the end, because that would double the time of a vote. So after a power
/// failure it can be behind the log or unreadable, but it is never ahead.
/// </remarks>
internal sealed class FlushMark(StorageDirectory directory) : IDisposable
{
    public const string FileName = "flushed";

    private readonly byte[] _frame = LogFrame.Encode(0, NameOf(directory));
    private SafeFileHandle? _file;

    /// <summary>Reads the sequence number that follows the last flushed frame. Returns null if the directory has no mark of its present store.</summary>
    public static long? Read(StorageDirectory directory) =>
        LogFrame.TryRead(directory.Read(FileName), out var sequence, out var replicaId)
        && (replicaId.SequenceEqual(NameOf(directory)) || directory.Identity.ReplacesDamaged) ? sequence : null;

    public void Write(long sequence)
    {
        LogFrame.WriteHeader(_frame, sequence, _frame.AsSpan(LogFrame.HeaderSize));
        RandomAccess.Write(_file ??= directory.OpenOrCreate(FileName), _frame, 0);
    }

    public void Dispose()
    {
        using var file = _file;
        _file = null;
        try
        {
            _ = file is not null && DiskFlush.FlushFile(file);
        }
        catch (IOException)
        {
            // The mark may be behind.
        }
    }

    private static byte[] NameOf(StorageDirectory directory) => directory.Identity.ReplicaId.ToByteArray(bigEndian: true);
}
