using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Compares a backup with the store before an import, and decides how each entry is written. Both list their keys in the same order, so the plan holds only a
/// page of the store, and a number for each entry of the backup.
/// </summary>
/// <param name="pages">The entries of the store.</param>
/// <param name="backup">The backup.</param>
/// <param name="overwrite">See <see cref="ImportOptions.Overwrite"/>.</param>
internal sealed class ImportPlan(IAsyncEnumerator<StorePage> pages, StoreBackup backup, bool overwrite)
{
    private const long Absent = 0;
    private const long Restored = -1;

    /// <summary>For each entry of the backup, the version of the entry that it replaces, or one of the constants.</summary>
    private readonly Queue<long> _versions = [];
    private IReadOnlyList<StoredEntry> _page = [];
    private int _index;

    public int Count { get; private set; }

    public long Size { get; private set; }

    /// <summary>Plans the next entry of the backup.</summary>
    /// <exception cref="StoreBackupException">The entry cannot be imported.</exception>
    public async ValueTask AddAsync(BackupEntry entry)
    {
        if (!entry.NewerFields.IsEmpty)
        {
            throw new StoreBackupException(
                StoreBackupFailure.Unsupported,
                $"The entry '{Quote(entry.Key)}' has fields that this version of the library would lose. Import the backup with a newer version.");
        }

        var existing = await FindAsync(entry.Key).ConfigureAwait(false);
        var isSame = existing is not null && existing.Kind == entry.Kind && existing.Value.Span.SequenceEqual(entry.Value.Span)
            && existing.BoundTo == 0 && (existing.Expires > TimeSpan.Zero) == (entry.TimeToLive > TimeSpan.Zero);
        if (existing is not null && !isSame && !overwrite)
        {
            throw new StoreBackupException(
                StoreBackupFailure.KeyExists,
                $"The key '{Quote(entry.Key)}' exists with another value or lifetime than in the backup, so nothing was imported. "
                + "To replace existing entries, set ImportOptions.Overwrite (in the tool: --overwrite).");
        }

        _versions.Enqueue(existing is null ? Absent : isSame && existing.Version > backup.Version ? Restored : existing.Version);
        (Count, Size) = (Count + 1, Size + entry.Size);
    }

    /// <summary>Gets the options for writing the next entry. Returns null if the store has the entry already, as after an interrupted import.</summary>
    public SetOptions? Take(BackupEntry entry)
    {
        var version = _versions.TryDequeue(out var planned) ? planned : Absent;
        return version == Restored ? null : new SetOptions
        {
            IfAbsent = !overwrite && version == Absent,
            IfVersion = !overwrite && version != Absent ? version : null,
            TimeToLive = entry.TimeToLive > TimeSpan.Zero ? entry.TimeToLive : null,
        };
    }

    private static string Quote(string key) => UntrustedText.Clean(key, CoordinationLimits.MaxNameBytes);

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

            if (!await pages.MoveNextAsync().ConfigureAwait(false))
            {
                return null;
            }

            (_page, _index) = (pages.Current.Entries, 0);
        }
    }
}
