namespace Gossip.Paxos;

/// <summary>Writes checkpoints that can be large, on the caller's thread or in the background. Only one is written at a time.</summary>
internal sealed class CheckpointWriter(StorageDirectory directory, RecordFormat format)
{
    private Task<(FileList? Files, Exception? Error)>? _running;
    private volatile bool _isCancelled;

    /// <summary>Whether <see cref="Begin"/> was called, and <see cref="End"/> was not.</summary>
    public bool HasBegun => _running is not null;

    /// <summary>Whether <see cref="End"/> would return without waiting.</summary>
    public bool IsDone => _running is not { IsCompleted: false };

    /// <summary>Writes a checkpoint, and makes it the current one.</summary>
    /// <param name="state">The state before the log's first frame.</param>
    /// <param name="log">The log that follows the checkpoint. It exists, and may be written meanwhile.</param>
    public FileList Write(CheckpointRecord state, StoredFile log)
    {
        byte[]? list = null;
        try
        {
            var files = new FileList(WriteFile(state, log), []);
            directory.CheckOwner(); // so that another process's checkpoint is not overwritten
            directory.RaiseVersion(ReplicaIdentity.LargeVersion); // first, so that the directory never has a list that its version lacks
            list = files.Encode();
            directory.WriteCheckpoint(log.Number, log.Sequence, list);
            return files;
        }
        catch
        {
            Discard(log.Number, list);
            throw;
        }
    }

    /// <summary>Writes a checkpoint in the background, and deletes the files that it replaces. Meanwhile, the caller may change only that log.</summary>
    /// <param name="state">The state before the log's first frame.</param>
    /// <param name="log">The log that follows the checkpoint.</param>
    /// <param name="run">Runs an action on another thread.</param>
    /// <param name="onFailed">Called on that thread if <see cref="End"/> has an error to return.</param>
    public void Begin(CheckpointRecord state, StoredFile log, Action<Action> run, Action? onFailed)
    {
        var done = new TaskCompletionSource<(FileList?, Exception?)>();
        _running = done.Task;
        run(() =>
        {
            try
            {
                var files = Write(state, log);
                directory.DeleteFiles((_, number) => number < log.Number);
                done.SetResult((files, null));
            }
            catch (OperationCanceledException) when (_isCancelled)
            {
                done.SetResult(default);
            }
            catch (Exception e)
            {
                done.SetResult((null, e));
                onFailed?.Invoke();
            }
        });
    }

    /// <summary>Stops a checkpoint in the background after its current frame. The task completes when that checkpoint has ended.</summary>
    public Task CancelAsync()
    {
        _isCancelled = HasBegun;
        return _running ?? Task.CompletedTask;
    }

    /// <summary>Blocks until the checkpoint in the background has ended. Returns two nulls if there was none, or it was stopped.</summary>
    public (FileList? Files, Exception? Error) End()
    {
        var result = _running?.GetAwaiter().GetResult() ?? default;
        _running = null;
        _isCancelled = false;
        return result;
    }

    private StoredFile WriteFile(CheckpointRecord state, StoredFile log)
    {
        directory.CheckOwner();
        using var file = new LogFile(directory, directory.CreateFile(StorageDirectory.CheckpointFile(log.Number)), log with { Bytes = 0 }, log.Sequence);
        foreach (var frame in LargeRecord.Encode(state, CheckpointRecord.Empty, format))
        {
            if (_isCancelled)
            {
                throw new OperationCanceledException();
            }

            file.Append(frame);
        }

        directory.FlushNames();
        return file.Written;
    }

    /// <summary>Deletes the file of a failed checkpoint, because the disk may be full. It stays if the list already names it.</summary>
    private void Discard(long number, byte[]? list)
    {
        try
        {
            directory.CheckOwner();
            if (list is null || !directory.ReadCheckpoint().AsSpan().EndsWith(list))
            {
                directory.DeleteFiles((isLog, found) => !isLog && found == number);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TableStoreException)
        {
            // The caller reports the first error. The next checkpoint or start deletes the file.
        }
    }
}

/// <summary>A checkpoint could not be written in the background.</summary>
internal sealed class CheckpointException(Exception inner) : IOException($"A checkpoint failed: {inner.Message}", inner);
