using Microsoft.Win32.SafeHandles;

namespace Gossip.Paxos;

/// <summary>
/// A file that says how far the log has been flushed. A log alone cannot show whether its end is a torn write, which was never acknowledged, or damage to
/// acknowledged votes (Alagappan et al. 2018, "Protocol-Aware Recovery for Consensus-Based Storage").
/// </summary>
/// <remarks>
/// The mark is written after each flush of the log, but flushed only at shutdown, because a second flush would double the time of a vote. So after a
/// power failure it can be behind the log or unreadable, but it is never ahead.
/// </remarks>
internal sealed class FlushWatermark(StorageDirectory directory) : IDisposable
{
    public const string FileName = "flushed";

    private readonly byte[] _frame = LogFrame.Encode(0, EncodeReplicaId(directory));
    private SafeFileHandle? _file;

    /// <summary>Reads the sequence number that follows the last flushed frame. Returns null if the directory has no mark of its present replica.</summary>
    public static long? Read(StorageDirectory directory)
    {
        if (!LogFrame.TryRead(directory.Read(FileName), out var sequence, out var replicaId))
        {
            return null;
        }

        // A crash during the replacement of a damaged replica leaves the new id beside the old log and its mark.
        var belongsToLog = replicaId.SequenceEqual(EncodeReplicaId(directory)) || directory.Identity.ReplacesDamaged;
        return belongsToLog ? sequence : null;
    }

    public void Write(long sequence)
    {
        LogFrame.WriteHeader(_frame, sequence, _frame.AsSpan(LogFrame.HeaderSize));
        _file ??= directory.OpenOrCreate(FileName);
        RandomAccess.Write(_file, _frame, 0);
    }

    public void Dispose()
    {
        using var file = _file;
        _file = null;
        try
        {
            if (file is not null)
            {
                DiskFlush.FlushFile(file);
            }
        }
        catch (IOException)
        {
            // A start tolerates a mark that is behind the log.
        }
    }

    private static byte[] EncodeReplicaId(StorageDirectory directory) => directory.Identity.ReplicaId.ToByteArray(bigEndian: true);
}
