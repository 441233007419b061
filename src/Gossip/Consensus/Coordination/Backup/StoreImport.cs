using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>One import. It reads the backup three times: to verify it, to compare it with the store, and to write it. Only the last pass writes.</summary>
/// <remarks>Events come last. They are delivered at once, so their subscriptions and the data of their consumers must be there.</remarks>
internal sealed class StoreImport(GossipStore store, CoordinationSource source, ImportOptions options, CancellationToken cancellationToken)
{
    /// <summary>The number of transactions under way. They share rounds and flushes. More would only wait, and use up their timeout.</summary>
    private const int Window = 4;

    private readonly Queue<Task> _writes = [];
    private readonly QueueImport _queues = new(store.Queues);

    public async Task<StoreBackup> RunAsync(Stream stream, DateTimeOffset now)
    {
        using var copy = stream.CanSeek ? null : CreateCopy();
        var file = copy ?? stream;
        var start = file.Position;
        using var verifier = new BackupReader(stream, copy, cancellationToken);
        var backup = await verifier.ReadAsync().ConfigureAwait(false);

        // A store's first version is a time in microseconds, so no real version exceeds the latest date. Adding the current time makes the limit rise
        // faster than any version. A store that has imported a backup at the limit can therefore still import its own backups.
        if ((ulong)backup.Version > HybridTimestamp.ToMicros(DateTimeOffset.MaxValue) + HybridTimestamp.ToMicros(now))
        {
            throw new StoreBackupException(
                StoreBackupFailure.Damaged, $"The backup has the impossible version {backup.Version}. Use a backup that was created by an export.");
        }

        if (backup.Size > BackupFormat.MaxSize)
        {
            throw new CoordinationLimitException(
                "The size of the backup's entries in bytes", backup.Size, BackupFormat.MaxSize, "Import it with the library version that exported it.");
        }

        var coordination = await source(cancellationToken).ConfigureAwait(false);
        var pages = coordination.ListAsync(prefix: "", cancellationToken).GetAsyncEnumerator(cancellationToken);
        var plan = new ImportPlan(pages, backup, _queues, options.Overwrite, now > backup.Time ? now - backup.Time : TimeSpan.Zero);
        await using (pages.ConfigureAwait(false))
        {
            await ReadAgainAsync(file, start, backup, entries => PlanAsync(plan, entries)).ConfigureAwait(false);
            await plan.MakeRoomAsync(coordination, cancellationToken).ConfigureAwait(false);
        }

        await _queues.PrepareAsync(cancellationToken).ConfigureAwait(false);
        await RaiseVersionAsync(coordination, backup).ConfigureAwait(false);
        await WriteAllAsync(() => ReadAgainAsync(file, start, backup, entries => WriteAsync(plan, entries))).ConfigureAwait(false);
        if (_queues.Bytes > 0)
        {
            await WriteAllAsync(() => _queues.AppendAsync(cancellationToken)).ConfigureAwait(false);
        }

        var prefix = backup.Prefix.StartsWith(options.Prefix, StringComparison.Ordinal) ? backup.Prefix : options.Prefix;
        return backup with { Prefix = prefix, Count = plan.Count, Size = plan.Size };
    }

    /// <summary>A file comes first, because the copy can be as large as the store.</summary>
    private static Stream CreateCopy() => BackupFiles.TryCreateTemporary() ?? (Stream)new ChunkedMemoryBuffer();

    private static async ValueTask PlanAsync(ImportPlan plan, ImmutableArray<BackupEntry> entries)
    {
        var trial = new StoreTransaction(); // checks the limits of values and transactions
        foreach (var entry in entries)
        {
            await plan.AddAsync(entry).ConfigureAwait(false);
            trial.Set(entry.Key, new MessagePayload(entry.Kind, entry.Value));
        }

        _ = trial.Build();
    }

    private async Task ReadAgainAsync(Stream file, long start, StoreBackup backup, Func<ImmutableArray<BackupEntry>, ValueTask> onBlock)
    {
        file.Position = start;
        using var reader = new BackupReader(file, copy: null, cancellationToken);
        var again = await reader.ReadAsync(entries => onBlock(entries.RemoveAll(entry => !entry.Key.StartsWith(options.Prefix, StringComparison.Ordinal))))
            .ConfigureAwait(false);
        if (again != backup)
        {
            throw new StoreBackupException(StoreBackupFailure.Damaged, "The backup changed during the import. Import a file that no program writes to.");
        }
    }

    private async Task RaiseVersionAsync(ICoordination coordination, StoreBackup backup)
    {
        if (await coordination.TryRaiseVersionAsync(backup.Version, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        throw new CoordinationUnavailableException("Nothing was imported, because the voters did not raise the store's version.", mayHaveHappened: false);
    }

    /// <summary>Runs the writes, and adds to any failure that the store now holds a part of the backup.</summary>
    private async Task WriteAllAsync(Func<Task> startWrites)
    {
        const string incomplete = "The import is incomplete: the store may hold only a part of the backup. Repeat the import to complete it.";
        try
        {
            await startWrites().ConfigureAwait(false);
            await Task.WhenAll(_writes).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await Task.WhenAll(_writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw e is OperationCanceledException
                ? new OperationCanceledException(incomplete, e, cancellationToken)
                : new StoreBackupException(StoreBackupFailure.Interrupted, $"{incomplete} {e.Message}", e);
        }
    }

    private async ValueTask WriteAsync(ImportPlan plan, ImmutableArray<BackupEntry> entries)
    {
        var missing = entries.Select(entry => (Entry: entry, Options: plan.Take(entry))).Where(static write => write.Options is not null).ToList();
        if (missing.Count > 0)
        {
            if (_writes.Count == Window)
            {
                await _writes.Dequeue().ConfigureAwait(false);
            }

            _writes.Enqueue(CommitAsync(changes =>
                missing.ForEach(write => changes.Set(write.Entry.Key, new MessagePayload(write.Entry.Kind, write.Entry.Value), write.Options))));
        }
    }

    private async Task CommitAsync(Action<StoreTransaction> build)
    {
        if (!await store.CommitAsync(build, cancellationToken).ConfigureAwait(false))
        {
            throw new StoreBackupException(StoreBackupFailure.KeyExists, "Another writer has changed a key of the backup since the import began.");
        }
    }
}
