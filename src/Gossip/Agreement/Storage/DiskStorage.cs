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
    /// <summary>The least size of the log, in bytes, at which a checkpoint replaces it.</summary>
    private const long MinLogBytes = 1024 * 1024;

    /// <summary>By how much the logs may exceed their limit while a checkpoint is written. Further writes wait for it.</summary>
    private const int MaxLogFactor = 2;

    /// <summary>How many times longer a byte of small writes takes to replay than a byte of a checkpoint takes to read. Measured: 4 to 7.</summary>
    private const int ReplayCost = 6;

    /// <summary>Writes wait for a small checkpoint, so its log may be this many times as large.</summary>
    private const int SmallLogFactor = 8;

    /// <summary>The limit of that, as a multiple of the least size. It keeps the next start short.</summary>
    private const int MaxSmallLogs = 4;

    private const int Overhead = 16;

    private readonly StorageDirectory _directory;
    private readonly RecordFormat _format;
    private readonly CheckpointWriter _checkpoints;
    private readonly FlushMark _mark;
    private readonly long _minLogBytes;
    private readonly Lock _identityGate = new(); // the start counts the opening, and the writer's thread may set the mark meanwhile
    private LogFile _log;
    private FileList? _files; // null in a directory of version 1
    private long _checkpointBytes;
    private CheckpointRecord _durable; // what the files lead to
    private bool _mustReplaceLog;

    private DiskStorage(StorageDirectory directory, RecordFormat format, StorageContents contents, long minLogBytes, bool defersCount)
    {
        (_directory, _format, _minLogBytes) = (directory, format, minLogBytes);
        (_checkpoints, _mark) = (new CheckpointWriter(directory, format), new FlushMark(directory));
        Id = directory.Identity.ReplicaId;
        (Recovered, _files, _checkpointBytes, var log, var sequence) = contents;
        _durable = Recovered?.CreateCheckpoint() ?? CheckpointRecord.Empty;
        OpenCount = directory.Identity.OpenCount + 1;
        if (directory.IsOverridden && OpenCount > 1)
        {
            OpenCount += OutdatedMark.OverrideOpenings;
        }

        if (!defersCount || OpenCount == 1) // the first count also says that the store was created
        {
            directory.SetOpenCount(OpenCount);
        }

        _log = new LogFile(directory, directory.OpenLog(log.Number), log, sequence);
    }

    public Guid Id { get; }

    public required string Path { get; init; }

    /// <inheritdoc cref="StorageRecovery.Cut"/>
    public string? Cut { get; private init; }

    /// <inheritdoc cref="StorageRecovery.Damage"/>
    public StorageDamage? Damage { get; private init; }

    /// <inheritdoc cref="AgreementSetup.ReplacesDamagedStorage"/>
    public bool ReplacesDamaged => _directory.Identity.ReplacesDamaged;

    public bool IsDurable => true;

    public Acceptor? Recovered { get; }

    public Action? BackgroundFailed { get; set; }

    public bool HasLongLog => _files is not null && !_mustReplaceLog && LogBytes >= Math.Max(_minLogBytes, _checkpointBytes / ReplayCost);

    /// <summary>Runs a checkpoint. Votes may have to wait for it, so it never depends on the thread pool.</summary>
    public Action<Action> RunInBackground { get; set; } = static action => Workers.Queue(new WorkItem(action));

    /// <summary>Takes the time of a write in a simulation.</summary>
    public Func<Task>? WriteDelay { get; set; }

    /// <summary>The number of times that this store was opened, including this time.</summary>
    public long OpenCount { get; }

    /// <summary>The <see cref="ReplicaIdentity.OpenToken"/> that this process has written.</summary>
    public Guid OpenToken => _directory.Identity.OpenToken;

    /// <summary>Whether new files survive a power failure on this file system.</summary>
    public bool IsSafeFromPowerLoss => _directory.CanFlush;

    /// <summary>The size of the logs since the checkpoint.</summary>
    private long LogBytes => (_files?.LogBytes ?? 0) + _log.Bytes;

    /// <summary>The size of the logs at which the next checkpoint begins.</summary>
    private long LogLimit => Math.Max(
        _files is null ? Math.Clamp(SmallLogFactor * _checkpointBytes, _minLogBytes, MaxSmallLogs * _minLogBytes) : _minLogBytes, _checkpointBytes);

    /// <summary>Opens the store in a directory, or creates it.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="node">The node that owns the directory.</param>
    /// <param name="newId">The identity for a new store.</param>
    /// <param name="values">Decodes the stored values.</param>
    /// <param name="minLogBytes">The least size of the log, in bytes, at which a checkpoint replaces it.</param>
    /// <param name="label">The configured names of the node and its cluster.</param>
    /// <param name="openToken">
    /// A random value that identifies this opening of the store. See <see cref="ReplicaIdentity.OpenToken"/>. Default: <paramref name="newId"/>.
    /// </param>
    /// <param name="frameBytes">See <see cref="RecordFormat.FrameBytes"/>.</param>
    /// <param name="beforeStep">See <see cref="StorageDirectory.BeforeStep"/>.</param>
    /// <param name="policy">What to do with a damaged store. One that replaces it has <paramref name="openToken"/> as its identity.</param>
    /// <param name="defersCount">Whether the opening counts only with <see cref="CountOpening"/>.</param>
    /// <exception cref="TableStoreException">The directory cannot be used. The message names the cause and what to do.</exception>
    public static DiskStorage Open(
        string path,
        NodeId node,
        Guid newId,
        ValueFormat values,
        long minLogBytes = MinLogBytes,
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
            storage = new DiskStorage(directory, format, contents, minLogBytes, defersCount) { Path = path, Cut = recovery.Cut, Damage = recovery.Damage };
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

            if (_mustReplaceLog || _checkpoints.IsDone || LogBytes >= MaxLogFactor * LogLimit)
            {
                EndCheckpoint();
            }

            var state = checkpoint();
            if (_mustReplaceLog || !TryWrite(records, state) || (_files is null && LogBytes >= LogLimit))
            {
                ReplaceLog(state);
            }
            else if (LogBytes >= LogLimit && !_checkpoints.HasBegun)
            {
                BeginCheckpoint(state);
            }

            (_durable, _mustReplaceLog) = (state, false);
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
        using var registration = cancellationToken.Register(Stop);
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

            Stop(); // the token may have been cancelled just before the checkpoint began
            EndCheckpoint();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _mustReplaceLog = true;
            throw _directory.Unwritable(e);
        }

        void Stop() => _ = cancellationToken.IsCancellationRequested ? _checkpoints.CancelAsync() : null;
    }

    /// <summary>Marks the store so that only an operator can open it again. Call it when another copy of the store has been in use.</summary>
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
    private bool TryWrite(IReadOnlyList<AcceptorRecord> records, CheckpointRecord state)
    {
        var needsPieces = records.Any(LargeRecord.IsNeededFor) || records.Sum(static record => (long)RecordFormat.SizeHint(record)) > _format.FrameBytes;
        if (_files is null
            && (needsPieces || LargeRecord.IsNeededFor(state) || records.Any(static record => record is AcceptRecord { Value.State.IsLarge: true })))
        {
            return false;
        }

        if (needsPieces)
        {
            // The state after the records stands for all of them. It mostly differs little from the durable one, or not at all.
            foreach (var frame in LargeRecord.Encode(state, _durable, _format))
            {
                _log.Append(frame);
            }
        }
        else if (records.Count > 0)
        {
            _log.Append(Encode(records), reserves: true);
        }

        return true;
    }

    /// <summary>Writes a checkpoint and an empty log, and relies on none of the existing files.</summary>
    private void ReplaceLog(CheckpointRecord state)
    {
        var next = CreateNextLog();
        if (_files is not null || LargeRecord.IsNeededFor(state))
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
        var (next, files) = (CreateNextLog(), _files!.With(_log.Written));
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
            (_files, _checkpointBytes) = (files, files.Checkpoint.Bytes);
        }
    }

    private StoredFile CreateNextLog()
    {
        _directory.CheckOwner(); // so that another process's files are not overwritten
        var number = _log.Written.Number + 1;
        while (_directory.Exists(StorageDirectory.CheckpointFile(number)))
        {
            number++; // after a failed attempt, the list may name that checkpoint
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
