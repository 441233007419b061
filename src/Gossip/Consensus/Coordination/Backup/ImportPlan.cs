using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Compares a backup with the store before an import: whether it fits, and how each entry is written. Both list their keys in the same order, so the plan
/// holds only a page of the store, and a number for each entry of the backup.
/// </summary>
/// <param name="pages">All entries of the store, because each share limits the others.</param>
/// <param name="backup">The backup.</param>
/// <param name="queues">Takes the entries of queues.</param>
/// <param name="overwrite">See <see cref="ImportOptions.Overwrite"/>.</param>
/// <param name="age">The time since the export. It counts against each time to live.</param>
internal sealed class ImportPlan(IAsyncEnumerator<StorePage> pages, StoreBackup backup, QueueImport queues, bool overwrite, TimeSpan age)
{
    private const long Absent = 0;
    private const long Restored = -1;

    /// <summary>For each entry of the backup, the version of the entry that it replaces, or <see cref="Absent"/> or <see cref="Restored"/>.</summary>
    private readonly Queue<long> _versions = [];
    private readonly ScheduleEntries _schedules = new();
    private IReadOnlyList<StoredEntry> _page = [];
    private int _index;
    private int _largestValue;
    private ShareSizes _before;
    private ShareSizes _after;

    /// <summary>The largest growth of each share during the import. It can exceed the final growth, because later entries may shrink.</summary>
    private ShareSizes _peakGrowth;

    public int Count { get; private set; }

    public long Size { get; private set; }

    /// <summary>Plans the next entry of the backup.</summary>
    /// <exception cref="StoreBackupException">The entry cannot be imported.</exception>
    public async ValueTask AddAsync(BackupEntry entry)
    {
        if (!entry.NewerFields.IsEmpty && !QueueImport.Concerns(entry))
        {
            throw new StoreBackupException(
                StoreBackupFailure.Unsupported,
                $"The entry '{Quote(entry.Key)}' has fields that this version of the library would lose. Import the backup with a newer version.");
        }

        Count++;
        Size += entry.Size;
        var existing = await FindAsync(entry.Key).ConfigureAwait(false);
        if (QueueImport.Concerns(entry))
        {
            if (existing is null || !HasSameContent(existing, entry))
            {
                queues.Plan(entry);
            }

            _versions.Enqueue(Restored);
            return;
        }

        if (existing is not null && _schedules.Contains(entry.Key))
        {
            _versions.Enqueue(Restored);
            return;
        }

        var isSame = existing is not null && HasSameContent(existing, entry);
        if (existing is not null && !isSame && !overwrite)
        {
            throw new StoreBackupException(
                StoreBackupFailure.KeyExists,
                $"The key '{Quote(entry.Key)}' exists with a different value or lifetime from the backup's, "
                + "so nothing was imported. To replace existing entries, set ImportOptions.Overwrite (in the tool: --overwrite).");
        }

        var isRestored = isSame && existing!.Version > backup.Version;
        var replacedVersion = existing?.Version ?? Absent;
        _versions.Enqueue(isRestored ? Restored : replacedVersion);
        _largestValue = Math.Max(_largestValue, entry.Value.Length);
        TrackGrowth(existing, entry.ToStored());
    }

    /// <summary>Checks that the planned entries fit, and makes the store large if they need that.</summary>
    /// <exception cref="CoordinationLimitException">A share would be too large.</exception>
    public async Task MakeRoomAsync(ICoordination coordination, CancellationToken cancellationToken)
    {
        while (await TryReadPageAsync().ConfigureAwait(false))
        {
            // The rest of the store counts too.
        }

        var peak = Enum.GetValues<ShareKind>().Aggregate(_before, (sizes, share) => sizes.Add(share, _peakGrowth.SizeOf(share)));
        var backlog = new ShareResult(ShareKind.Events, int.CreateSaturating(_before.Events + queues.Bytes), CoordinationLimits.MaxBacklogBytes);
        if ((peak.FindExcess(_before) ?? (backlog.Size > backlog.Limit ? backlog : null)) is { } excess)
        {
            throw new CoordinationLimitException(
                $"After the import, the size in bytes of the store's share '{excess.Kind.Name()}'", excess.Size, excess.Limit, excess.Kind.Remedy());
        }

        if (_largestValue > CoordinationLimits.SmallValueBytes || peak.Entries > Math.Max(_before.Entries, CoordinationLimits.SmallStoreBytes))
        {
            await coordination.EnlargeAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Gets the options for writing the next entry. Returns null if the store has the entry already, as after an interrupted import.</summary>
    public SetOptions? Take(BackupEntry entry)
    {
        var version = _versions.TryDequeue(out var planned) ? planned : Absent;
        var hasExpired = entry.TimeToLive > TimeSpan.Zero && entry.TimeToLive <= age;
        return version == Restored || hasExpired ? null : new SetOptions
        {
            IfAbsent = !overwrite && version == Absent,
            IfVersion = !overwrite && version != Absent ? version : null,
            TimeToLive = entry.TimeToLive > TimeSpan.Zero ? entry.TimeToLive - age : null,
        };
    }

    private static string Quote(string key) => UntrustedText.Clean(key, CoordinationLimits.MaxNameBytes);

    private static ShareSizes Add(ShareSizes sizes, StoredEntry entry, int sign = 1) => sizes.Add(ShareKinds.Of(entry), sign * StoreEntries.SizeOf(entry));

    private static bool HasSameContent(StoredEntry existing, BackupEntry entry)
    {
        var hasSameValue = existing.Kind == entry.Kind && existing.Value.Span.SequenceEqual(entry.Value.Span);
        var hasSameKindOfLifetime = existing.BoundTo == 0 && (existing.Expires > TimeSpan.Zero) == (entry.TimeToLive > TimeSpan.Zero);
        return hasSameValue && hasSameKindOfLifetime;
    }

    private void TrackGrowth(StoredEntry? replaced, StoredEntry imported)
    {
        if (replaced is not null)
        {
            _after = Add(_after, replaced, sign: -1);
        }

        _after = Add(_after, imported);
        var share = ShareKinds.Of(imported);
        var growth = _after.SizeOf(share) - _before.SizeOf(share);
        if (growth > _peakGrowth.SizeOf(share))
        {
            _peakGrowth = _peakGrowth.Add(share, growth - _peakGrowth.SizeOf(share));
        }
    }

    /// <summary>Moves on to a key of the store. Returns null if the store lacks it.</summary>
    private async ValueTask<StoredEntry?> FindAsync(string key)
    {
        while (true)
        {
            for (; _index < _page.Count; _index++)
            {
                if (string.CompareOrdinal(_page[_index].Key, key) is var order and >= 0)
                {
                    return order == 0 ? _page[_index] : null;
                }
            }

            if (!await TryReadPageAsync().ConfigureAwait(false))
            {
                return null;
            }
        }
    }

    private async ValueTask<bool> TryReadPageAsync()
    {
        if (!await pages.MoveNextAsync().ConfigureAwait(false))
        {
            return false;
        }

        _page = pages.Current.Entries;
        _index = 0;
        foreach (var entry in _page)
        {
            _schedules.Add(entry.Key);
            _before = Add(_before, entry);
            _after = Add(_after, entry);
        }

        return true;
    }
}
