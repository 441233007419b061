using System.Runtime.ExceptionServices;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// Stores the state of an acceptor (a voter) in a directory, as a checkpoint and a log of later records. Records are durable once the log is flushed. When the
/// log has outgrown the checkpoint, a new checkpoint replaces both, so the cost of a write does not grow with the state. A small checkpoint is written at
/// once. In a directory that has held a large value, it is written in the background, while records go into the next log.
/// </summary>
internal sealed class DiskStorage : IAcceptorStorage
{
    private const int Overhead = 16;

    private readonly StorageDirectory _directory;
    private readonly RecordFormat _format;
    private readonly CheckpointWriter _checkpoints;
    private readonly FlushMark _mark;
    private readonly long _minLogBytes;
    private readonly Lock _identityGate = new(); // CountOpening and MarkOutdated write the identity file from different threads
    private LogFile _log;
    private FileList? _files; // null in a directory of version 1
    private long _checkpointBytes;
    private CheckpointRecord _durable; // the state that a replay of the files gives
    private bool _mustReplaceLog; // a write has failed, so the contents of the log are unknown

    private DiskStorage(StorageDirectory directory, RecordFormat format, StorageContents contents, long minLogBytes, bool defersCount)
    {
        _directory = directory;
        _format = format;
        _minLogBytes = minLogBytes;
        _checkpoints = new CheckpointWriter(directory, format);
        _mark = new FlushMark(directory);
        Id = directory.Identity.ReplicaId;
        Recovered = contents.Acceptor;
        _files = contents.Files;
        _checkpointBytes = contents.CheckpointBytes;
        _durable = Recovered?.CreateCheckpoint() ?? CheckpointRecord.Empty;
        OpenCount = directory.Identity.OpenCount + 1;
        if (directory.IsOverridden && OpenCount > 1)
        {
            OpenCount += OutdatedMark.OverrideOpenings;
        }

        if (!defersCount || OpenCount == 1) // a count above 0 tells the next start that a checkpoint must exist
        {
            directory.SetOpenCount(OpenCount);
        }

        _log = new LogFile(directory, directory.OpenLog(contents.Log.Number), contents.Log, contents.Sequence);
    }

    public Guid Id { get; }

    public required string Path { get; init; }

    /// <inheritdoc cref="StorageRecovery.TornWrite"/>
    public string? TornWrite { get; private init; }

    /// <inheritdoc cref="StorageRecovery.Damage"/>
    public StorageDamage? Damage { get; private init; }

    /// <inheritdoc cref="AgreementSetup.ReplacesDamagedStorage"/>
    public bool ReplacesDamaged => _directory.Identity.ReplacesDamaged;

    public bool IsDurable => true;

    public Acceptor? Recovered { get; }

    public Action? BackgroundFailed { get; set; }

    public bool HasLongLog => IsLarge && !_mustReplaceLog && LogBytes >= Limits.CompactAt;

    /// <summary>Runs a checkpoint. Votes may have to wait for it, so it never depends on the thread pool.</summary>
    public Action<Action> RunInBackground { get; set; } = static action => Workers.Queue(new WorkItem(action));

    /// <summary>Delays each write, to simulate a slow disk.</summary>
    public Func<Task>? WriteDelay { get; set; }

    /// <summary>The number of times that this replica was opened, including this time.</summary>
    public long OpenCount { get; }

    /// <summary>The <see cref="ReplicaIdentity.OpenToken"/> that this process has written.</summary>
    public Guid OpenToken => _directory.Identity.OpenToken;

    /// <summary>Whether new files survive a power failure on this file system.</summary>
    public bool IsSafeFromPowerLoss => _directory.CanFlush;

    /// <summary>The size of the logs since the checkpoint.</summary>
    private long LogBytes => (_files?.LogBytes ?? 0) + _log.Bytes;

    /// <summary>Whether the directory has the layout <see cref="ReplicaIdentity.LargeVersion"/>.</summary>
    private bool IsLarge => _files is not null;

    private LogLimits Limits => new(_minLogBytes, _checkpointBytes, IsLarge);

    /// <summary>Opens the replica in a directory, or creates it.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="node">The node that owns the directory.</param>
    /// <param name="newId">The identity for a new replica.</param>
    /// <param name="values">Decodes the stored values.</param>
    /// <param name="minLogBytes">The least size of the log, in bytes, at which a checkpoint replaces it.</param>
    /// <param name="label">The configured names of the node and its cluster.</param>
    /// <param name="openToken">
    /// A random value that identifies this opening of the replica. See <see cref="ReplicaIdentity.OpenToken"/>. Default: <paramref name="newId"/>.
    /// </param>
    /// <param name="frameBytes">See <see cref="RecordFormat.FrameBytes"/>.</param>
    /// <param name="beforeStep">See <see cref="StorageDirectory.BeforeStep"/>.</param>
    /// <param name="policy">What to do with a damaged replica. Its replacement has <paramref name="openToken"/> as its id.</param>
    /// <param name="defersCount">Whether the new open count is written only by <see cref="CountOpening"/>.</param>
    /// <exception cref="TableStoreException">The directory cannot be used. The message names the cause and what to do.</exception>
    public static DiskStorage Open(
        string path,
        NodeId node,
        Guid newId,
        ValueFormat values,
        long minLogBytes = LogLimits.DefaultMinBytes,
        ReplicaLabel? label = null,
        Guid? openToken = null,
        int frameBytes = RecordFormat.UsualFrameBytes,
        Action<DiskStep>? beforeStep = null,
        DamagePolicy policy = DamagePolicy.Refuse,
        bool defersCount = false)
    {
        var directory = StorageDirectory.Open(path, node, newId, openToken ?? newId, label, policy);
        DiskStorage? storage = null;
        try
        {
            directory.BeforeStep = beforeStep;
            var format = new RecordFormat(values, frameBytes);
            var recovery = new StorageRecovery(directory, format, minLogBytes);
            var contents = recovery.Run(policy, openToken ?? newId);
            storage = new DiskStorage(directory, format, contents, minLogBytes, defersCount)
            {
                Path = path,
                TornWrite = recovery.TornWrite,
                Damage = recovery.Damage,
            };
            storage.FinishOpening();
            return storage;
        }
        catch (Exception e)
        {
            storage?.CloseFiles();
            directory.Dispose();
            if (e is not (IOException or UnauthorizedAccessException))
            {
                throw;
            }

            throw directory.Unwritable(e);
        }
    }

    /// <summary>
    /// Stores <see cref="OpenCount"/>. Call it before the node announces that number. A start that fails earlier has cast no vote, and must not make this
    /// copy look newer than one that has.
    /// </summary>
    /// <exception cref="TableStoreException">The directory cannot be written, or another process has opened it.</exception>
    public void CountOpening()
    {
        try
        {
            lock (_identityGate)
            {
                if (_directory.Identity.OpenCount < OpenCount)
                {
                    _directory.CheckOwner();
                    _directory.SetOpenCount(OpenCount);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw _directory.Unwritable(e);
        }
    }

    /// <summary>Reads the token of the process that has opened the directory last. Empty if the file cannot be read. Thread-safe.</summary>
    public Guid ReadOpenToken()
    {
        try
        {
            return StorageDirectory.PeekIdentity(Path)?.OpenToken ?? Guid.Empty;
        }
        catch (TableStoreException)
        {
            return Guid.Empty;
        }
    }

    /// <summary>Reads whether another process has opened the directory since this one did. False if that cannot be read. Thread-safe.</summary>
    public bool IsTakenOver()
    {
        var token = ReadOpenToken();
        return token != OpenToken && token != Guid.Empty;
    }

    public ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken) =>
        WriteDelay is null ? AppendNowAsync(records, checkpoint) : AppendLaterAsync(WriteDelay(), records, checkpoint);

    private async ValueTask AppendLaterAsync(Task delay, IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint)
    {
        await delay.ConfigureAwait(false);
        await AppendNowAsync(records, checkpoint).ConfigureAwait(false);
    }

    private ValueTask AppendNowAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint)
    {
        try
        {
            if (_mustReplaceLog)
            {
                _ = _checkpoints.CancelAsync();
            }

            if (_mustReplaceLog || _checkpoints.IsDone || LogBytes >= Limits.StallAt)
            {
                EndCheckpoint();
            }

            var state = checkpoint();
            var isLogged = !_mustReplaceLog && TryAppendToLog(records, state);
            var isCheckpointDue = isLogged && LogBytes >= Limits.CheckpointAt;
            if (!isLogged || (isCheckpointDue && !IsLarge))
            {
                ReplaceLog(state);
            }
            else if (isCheckpointDue && !_checkpoints.HasBegun)
            {
                BeginCheckpoint(state);
            }

            _durable = state;
            _mustReplaceLog = false;
            _directory.CheckOwner(); // fails if another process has taken over the directory, because that process may have missed these records
            _mark.Write(_log.Sequence);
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

    public ValueTask RepairAsync() => AppendAsync([], () => _durable, CancellationToken.None);

    public void Compact(CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.Register(StopIfCancelled);
        try
        {
            if (_checkpoints.IsDone)
            {
                EndCheckpoint();
            }

            if (HasLongLog && !_checkpoints.HasBegun)
            {
                BeginCheckpoint(_durable);
            }

            StopIfCancelled(); // the token may have been cancelled just before the checkpoint began
            EndCheckpoint();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _mustReplaceLog = true;
            throw _directory.Unwritable(e);
        }

        void StopIfCancelled()
        {
            if (cancellationToken.IsCancellationRequested)
            {
                _ = _checkpoints.CancelAsync();
            }
        }
    }

    public void MarkOutdated()
    {
        try
        {
            _ = _checkpoints.CancelAsync();
            _ = _checkpoints.End();
            lock (_identityGate)
            {
                _directory.CheckOwner();
                _directory.MarkOutdated();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw _directory.Unwritable(e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _checkpoints.CancelAsync().ConfigureAwait(false);
        CloseFiles();
        _directory.Dispose();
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
                    writer.Bytes(RecordFormat.RecordField, item);
                }
            },
            encoded.Sum(item => item.Length + Overhead));
    }

    private void FinishOpening()
    {
        if (Damage is not null)
        {
            ReplaceLog(_durable);
        }

        if (Damage is { IsOnlyLastWrite: true })
        {
            _directory.GiveUpDamaged();
        }

        _mark.Write(_log.Sequence);
    }

    private void CloseFiles()
    {
        _log.Dispose();
        _mark.Dispose();
    }

    /// <summary>Appends records to the log. Returns false if they do not fit a directory of version 1, so that a checkpoint must take their place.</summary>
    private bool TryAppendToLog(IReadOnlyList<AcceptorRecord> records, CheckpointRecord state)
    {
        var needsPieces = records.Any(LargeRecord.IsNeededFor) || records.Sum(static record => (long)RecordFormat.SizeHint(record)) > _format.FrameBytes;
        if (!IsLarge && (needsPieces || HasLargeValue(records, state)))
        {
            return false;
        }

        if (needsPieces)
        {
            // The resulting state is written in place of the records. Only its difference from the durable state takes space.
            foreach (var frame in LargeRecord.Encode(state, _durable, _format))
            {
                _log.Append(frame);
            }
        }
        else if (records.Count > 0)
        {
            _log.Append(Encode(records), preallocates: true);
        }

        return true;
    }

    private static bool HasLargeValue(IReadOnlyList<AcceptorRecord> records, CheckpointRecord state) =>
        LargeRecord.IsNeededFor(state) || records.Any(static record => record is AcceptRecord { Value.State.IsLarge: true });

    /// <summary>Writes a checkpoint and an empty log, and relies on none of the existing files.</summary>
    private void ReplaceLog(CheckpointRecord state)
    {
        var next = CreateNextLog();
        if (IsLarge || LargeRecord.IsNeededFor(state))
        {
            _files = _checkpoints.Write(state, next);
            _checkpointBytes = _files.Checkpoint.Bytes;
        }
        else
        {
            var record = RecordFormat.Encode(state);
            _directory.WriteCheckpoint(next.Number, next.Sequence, record);
            _checkpointBytes = record.Length;
        }

        SwitchTo(next);
        _directory.DeleteFiles((_, number) => number < next.Number);
    }

    private void BeginCheckpoint(CheckpointRecord state)
    {
        var next = CreateNextLog();
        var files = _files!.With(_log.Written);
        _directory.WriteCheckpoint(next.Number, next.Sequence, files.Encode());
        SwitchTo(next);
        _files = files;
        _checkpoints.Begin(state, next, RunInBackground, BackgroundFailed);
    }

    private void EndCheckpoint()
    {
        var (files, error) = _checkpoints.End();
        if (error is not null)
        {
            ExceptionDispatchInfo.Throw(error is IOException or UnauthorizedAccessException ? new CheckpointException(error) : error);
        }

        if (files is not null)
        {
            _files = files;
            _checkpointBytes = files.Checkpoint.Bytes;
        }
    }

    private StoredFile CreateNextLog()
    {
        _directory.CheckOwner(); // so that another process's files are not overwritten
        var number = _log.Written.Number + 1;
        while (_directory.Exists(StorageDirectory.CheckpointFile(number)))
        {
            number++; // a failed attempt has left this checkpoint, and the file list on the disk may refer to it
        }

        _directory.WriteLog(number, []);
        return new StoredFile(number, _log.Sequence, 0);
    }

    private void SwitchTo(StoredFile next)
    {
        var log = new LogFile(_directory, _directory.OpenLog(next.Number), next, next.Sequence);
        _log.Dispose();
        _log = log;
    }
}
