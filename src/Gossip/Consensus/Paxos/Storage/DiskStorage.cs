using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Stores the state of an acceptor (a voter) in a directory, as a checkpoint and a log of later records. Records are durable once the log is flushed. When the
/// log has outgrown the checkpoint, a new checkpoint replaces both, so the cost of a write does not grow with the state. A small checkpoint is written at
/// once. In a directory that has held a large value, it is written in the background, while records go into the next log.
/// </summary>
internal sealed class DiskStorage : IAcceptorStorage
{
    private readonly StorageDirectory _directory;
    private readonly ReplicaFiles _files;
    private CheckpointRecord _durable; // the state that a replay of the files gives
    private bool _mustReplaceLog; // a write has failed, so the contents of the log are unknown

    private DiskStorage(StorageDirectory directory, ReplicaFiles files, Acceptor? recovered)
    {
        _directory = directory;
        _files = files;
        Id = directory.Identity.ReplicaId;
        Recovered = recovered;
        _durable = recovered?.CreateCheckpoint() ?? CheckpointRecord.Empty;
    }

    public Guid Id { get; }

    public required string Path { get; init; }

    public required ReplicaOwnership Ownership { get; init; }

    /// <inheritdoc cref="StorageRecovery.TornWrite"/>
    public string? TornWrite { get; private init; }

    /// <inheritdoc cref="StorageRecovery.Damage"/>
    public StorageDamage? Damage { get; private init; }

    /// <inheritdoc cref="PaxosSetup.ReplacesDamagedStorage"/>
    public bool ReplacesDamaged => _directory.Identity.ReplacesDamaged;

    public bool IsDurable => true;

    public Acceptor? Recovered { get; }

    public Action? BackgroundFailed { get; set; }

    public bool HasLongLog => _files.IsLarge && !_mustReplaceLog && _files.LogBytes >= _files.Limits.CompactAt;

    /// <summary>Runs a checkpoint. Votes may have to wait for it, so it never depends on the thread pool.</summary>
    public Action<Action> RunInBackground { get; set; } = static action => DedicatedThreadPool.Queue(new WorkItem(action));

    /// <summary>Delays each write, to simulate a slow disk.</summary>
    public Func<Task>? WriteDelay { get; set; }

    /// <summary>Whether new files survive a power failure on this file system.</summary>
    public bool IsSafeFromPowerLoss => _directory.CanFlush;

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
    /// <param name="defersCount">Whether the new open count is written only by <see cref="ReplicaOwnership.CountOpening"/>.</param>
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
        ReplicaFiles? files = null;
        try
        {
            directory.BeforeStep = beforeStep;
            var format = new RecordFormat(values, frameBytes);
            var recovery = new StorageRecovery(directory, format, minLogBytes);
            var contents = recovery.Run(policy, openToken ?? newId);
            var ownership = new ReplicaOwnership(directory, path, defersCount);
            files = new ReplicaFiles(directory, format, contents, minLogBytes);
            var storage = new DiskStorage(directory, files, contents.Acceptor)
            {
                Path = path,
                Ownership = ownership,
                TornWrite = recovery.TornWrite,
                Damage = recovery.Damage,
            };
            storage.FinishOpening();
            return storage;
        }
        catch (Exception e)
        {
            files?.Dispose();
            directory.Dispose();
            if (e is not (IOException or UnauthorizedAccessException))
            {
                throw;
            }

            throw directory.Unwritable(e);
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
                _ = _files.Checkpoints.CancelAsync();
            }

            if (_mustReplaceLog || _files.Checkpoints.IsDone || _files.LogBytes >= _files.Limits.StallAt)
            {
                _files.EndCheckpoint();
            }

            var state = checkpoint();
            _directory.RaiseVersion(state.Value?.State.DirectoryVersion ?? ReplicaIdentity.SmallVersion);
            var isLogged = !_mustReplaceLog && _files.TryAppend(records, state, _durable);
            var isCheckpointDue = isLogged && _files.LogBytes >= _files.Limits.CheckpointAt;
            if (!isLogged || (isCheckpointDue && !_files.IsLarge))
            {
                _files.ReplaceLog(state);
            }
            else if (isCheckpointDue && !_files.Checkpoints.HasBegun)
            {
                _files.BeginCheckpoint(state, RunInBackground, BackgroundFailed);
            }

            _durable = state;
            _mustReplaceLog = false;
            _directory.CheckOwner(); // fails if another process has taken over the directory, because that process may have missed these records
            _files.MarkFlushed();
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
            if (_files.Checkpoints.IsDone)
            {
                _files.EndCheckpoint();
            }

            if (HasLongLog && !_files.Checkpoints.HasBegun)
            {
                _files.BeginCheckpoint(_durable, RunInBackground, BackgroundFailed);
            }

            StopIfCancelled(); // the token may have been cancelled just before the checkpoint began
            _files.EndCheckpoint();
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
                _ = _files.Checkpoints.CancelAsync();
            }
        }
    }

    public void MarkOutdated()
    {
        try
        {
            _ = _files.Checkpoints.CancelAsync();
            _ = _files.Checkpoints.End();
            Ownership.MarkOutdated();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw _directory.Unwritable(e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _files.Checkpoints.CancelAsync().ConfigureAwait(false);
        _files.Dispose();
        _directory.Dispose();
    }

    private void FinishOpening()
    {
        if (Damage is not null)
        {
            _files.ReplaceLog(_durable);
        }

        if (Damage is { IsOnlyLastWrite: true })
        {
            _directory.GiveUpDamaged();
        }

        _files.MarkFlushed();
    }
}
