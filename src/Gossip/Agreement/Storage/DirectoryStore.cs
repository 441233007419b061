using Gossip.Wire;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Agreement;

/// <summary>
/// Stores the state of an acceptor (a voter) in a directory, as a checkpoint and a log of later records. Records are durable once the log is flushed. When the
/// log grows large, a new checkpoint replaces it. The checkpoint is written to a temporary file that is then renamed, so a crash leaves either the old state or
/// the new one.
/// </summary>
internal sealed class DirectoryStore : IAcceptorStore
{
    /// <summary>The size of the log, in bytes, at which a checkpoint replaces it.</summary>
    private const long CheckpointBytes = 1024 * 1024;

    private const int RecordField = 1;
    private const int Overhead = 16;

    /// <summary>
    /// Zeros that extend the log beyond its last frame, so that the next frames do not change the size of the file. On ext4, that saves a third to a half of
    /// the time of a flush. Recovery removes the zeros, as it would remove an incomplete frame.
    /// </summary>
    private static readonly byte[] Reserve = new byte[64 * 1024];

    private readonly StoreDirectory _directory;
    private readonly long _checkpointBytes;
    private SafeFileHandle _log;
    private long _logBytes;
    private long _fileBytes;
    private long _logNumber;
    private long _sequence;
    private bool _mustReplaceLog;

    private DirectoryStore(StoreDirectory directory, StoreContents contents, long checkpointBytes)
    {
        _directory = directory;
        _checkpointBytes = checkpointBytes;
        Id = directory.Identity.Store;
        (Recovered, _logNumber, _logBytes, _sequence) = contents;
        directory.IncrementOpenCount();
        _log = directory.OpenLog(_logNumber);
    }

    public Guid Id { get; }

    public bool IsDurable => true;

    public IReadOnlyList<AcceptorRecord> Recovered { get; }

    /// <summary>The number of times that this store was opened, including this time.</summary>
    public long OpenCount => _directory.Identity.OpenCount;

    /// <summary>Whether new files survive a power failure on this file system.</summary>
    public bool IsSafeFromPowerLoss => _directory.CanFlush;

    /// <summary>Opens the store in a directory, or creates it.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="node">The node that owns the directory.</param>
    /// <param name="newId">The identity for a new store.</param>
    /// <param name="values">Decodes the stored values.</param>
    /// <param name="checkpointBytes">The size of the log, in bytes, at which a checkpoint replaces it.</param>
    /// <param name="label">The configured names of the node and its cluster.</param>
    /// <param name="openToken">
    /// A random value that identifies this opening of the store. See <see cref="StoreIdentity.OpenToken"/>. Default: <paramref name="newId"/>.
    /// </param>
    /// <exception cref="TableStoreException">The directory cannot be used. The message names the cause and what to do.</exception>
    public static DirectoryStore Open(
        string path, NodeId node, Guid newId, ValueFormat values, long checkpointBytes = CheckpointBytes, StoreLabel? label = null, Guid? openToken = null)
    {
        var directory = StoreDirectory.Open(path, node, newId, openToken ?? newId, label);
        try
        {
            var contents = new StoreRecovery(directory, new RecordFormat(values)).Run();

            // Replay the records as a check: individually valid records that do not follow from each other also count as damage.
            _ = Acceptor.Restore(new AcceptorId(node, directory.Identity.Store), contents.Records);
            return new DirectoryStore(directory, contents, checkpointBytes);
        }
        catch (Exception e)
        {
            directory.Dispose();
            if (e is InvalidDataException)
            {
                throw directory.Damaged("log-*", "has a record that is inconsistent with the earlier records");
            }

            if (e is not (IOException or UnauthorizedAccessException))
            {
                throw;
            }

            throw directory.Unwritable(e);
        }
    }

    public ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken)
    {
        try
        {
            if (!_mustReplaceLog)
            {
                Write(records);
            }

            if (_mustReplaceLog || _logBytes >= _checkpointBytes)
            {
                ReplaceLog(checkpoint());
            }

            _mustReplaceLog = false;
            _directory.CheckOwner(); // fails if another process has taken over the directory, because that process may have missed these records
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // After a failed flush, the content of the disk is unknown, and a later successful flush proves nothing (Rebello et al. 2020). The next attempt
            // therefore writes a new checkpoint and a new log.
            _mustReplaceLog = true;
            throw _directory.Unwritable(e);
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Marks the store so that it is never opened again. Call it when another copy of the store has been in use.</summary>
    public void MarkOutdated()
    {
        try
        {
            _directory.CheckOwner();
            _directory.MarkOutdated();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw _directory.Unwritable(e);
        }
    }

    public ValueTask DisposeAsync()
    {
        _log.Dispose();
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Encodes the records of one write.</summary>
    public static byte[] Encode(IReadOnlyList<AcceptorRecord> records)
    {
        var encoded = records.Select(RecordFormat.Encode).ToList();
        return WireEncoding.Encode(
            encoded,
            static (ref WireWriter writer, List<byte[]> items) =>
            {
                foreach (var item in items)
                {
                    writer.Bytes(RecordField, item);
                }
            },
            encoded.Sum(item => item.Length + Overhead));
    }

    private void Write(IReadOnlyList<AcceptorRecord> records)
    {
        var frame = LogFrame.Encode(_sequence, Encode(records));
        var end = _logBytes + frame.Length;
        if (end > _fileBytes)
        {
            RandomAccess.Write(_log, Reserve, end);
            _fileBytes = end + Reserve.Length;
        }

        RandomAccess.Write(_log, frame, _logBytes);
        _directory.Flush(_log);
        _logBytes = end;
        _sequence++;
    }

    private void ReplaceLog(CheckpointRecord checkpoint)
    {
        _directory.CheckOwner(); // so that another process's checkpoint is not overwritten
        var next = _logNumber + 1;
        _directory.WriteLog(next, []);
        _directory.WriteCheckpoint(next, _sequence, RecordFormat.Encode(checkpoint));
        var log = _directory.OpenLog(next);
        _log.Dispose();
        (_log, _logNumber, _logBytes, _fileBytes) = (log, next, 0, 0);
        _directory.DeleteLogsBefore(next);
    }
}

/// <summary>The state that was recovered from a data directory.</summary>
/// <param name="Records">The records in order: the checkpoint, followed by the records in the log.</param>
/// <param name="LogNumber">The number of the current log.</param>
/// <param name="LogBytes">The length in bytes of the intact part of that log.</param>
/// <param name="Sequence">The sequence number for the next frame in the log.</param>
internal sealed record StoreContents(IReadOnlyList<AcceptorRecord> Records, long LogNumber, long LogBytes, long Sequence);
