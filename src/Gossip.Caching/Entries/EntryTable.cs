using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>The entries of this node. A call that names another <see cref="PartitionTable"/> than the installed one changes nothing. Thread-safe.</summary>
internal sealed class EntryTable(EntryBudget budget, TimeProvider time)
{
    /// <summary>Small enough not to hold up the reads that share the connection.</summary>
    private const int CopyBytes = 256 << 10;

    private const int ForgottenSlots = 16 << 10;

    /// <summary>How long a tombstone is kept. It stops older writes that are still in flight, so it outlasts their timeouts.</summary>
    private static readonly TimeSpan TombstoneLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, HashSet<CacheEntry>> _tagged = new(StringComparer.Ordinal);

    /// <summary>The entries of each partition, and last the tombstones of tags.</summary>
    private readonly Dictionary<string, CacheEntry>[] _partitions =
        [.. Enumerable.Range(0, PartitionTable.Size + 1).Select(static _ => new Dictionary<string, CacheEntry>(StringComparer.Ordinal))];

    private readonly bool[] _isComplete = new bool[PartitionTable.Size];

    /// <summary>By the hash of a key: the position of the latest write whose entry was evicted or has expired.</summary>
    /// <remarks>A collision makes a copy skip an entry. Sessions have their own half, so that evicted pages cannot cause the loss of a session.</remarks>
    private readonly long[] _forgotten = new long[2 * ForgottenSlots];

    private readonly SplitJournal _journal = new();
    private UnmergedWrites? _unmerged;
    private ulong _tableId;
    private CacheMember? _member;
    private long _tableStart;
    private long _serial;
    private long _highestForgottenStamp;

    public EntryBudget Budget => budget;

    public long Evictions { get; private set; }

    /// <summary>The number of writes so far.</summary>
    public long Position { get; private set; }

    /// <summary>The number of answers to nodes that copy from this one.</summary>
    public long CopiesServed { get; private set; }

    /// <summary>The highest stamp that this node has ever stored. This node's own stamps stay above it.</summary>
    public long HighestStamp { get; private set; }

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Refuses the calls of earlier tables from now on, and drops the partitions that writes no longer reach here.</summary>
    /// <param name="table">The table.</param>
    /// <param name="member">This node in the table, or null for a non-member.</param>
    /// <param name="hasYielded">Whether the table is that of another cache, into which the latest writes must be merged.</param>
    /// <returns>The number of entries that were dropped.</returns>
    public int Install(PartitionTable? table, CacheMember? member, bool hasYielded = false)
    {
        lock (_gate)
        {
            if (hasYielded)
            {
                _unmerged = new([.. _journal.Keys.Select(LatestOf)], _journal.IsComplete, _journal.Origin);
            }

            _journal.Install(table, member, Position);
            var before = budget.Count;
            var bit = member?.Bit ?? 0;
            for (var i = 0; i < PartitionTable.Size; i++)
            {
                var partition = table?.Partitions[i] ?? default;
                if (member != _member || (partition.Writers & bit) == 0)
                {
                    _partitions[i].Values.ToList().ForEach(Unlink);
                    _partitions[i] = new(StringComparer.Ordinal);
                    _isComplete[i] = false;
                }

                _isComplete[i] |= (partition.Readers & bit) != 0;
            }

            _tableId = member is null ? 0 : table!.Id;
            _member = member;
            _tableStart = Position;
            return before - budget.Count;
        }
    }

    public UnmergedWrites? TakeUnmergedWrites() => Interlocked.Exchange(ref _unmerged, null);

    /// <summary>Tells a node whose cache has yielded whether this one has written a key meanwhile.</summary>
    public KeyHistory HistoryOf(in CacheItem item, NodeInstance sender)
    {
        lock (_gate)
        {
            var (since, hasSeenAllWrites) = _journal.FindSplitPoint(sender, CacheKeyPrefixes.PartitionOf(item.Key));
            if (IsWrittenSince(item, since))
            {
                return KeyHistory.Written;
            }

            if (hasSeenAllWrites)
            {
                return KeyHistory.Unchanged;
            }

            return Find(item.Key)?.WrittenAt is null ? KeyHistory.Unknown : KeyHistory.Inherited;
        }
    }

    /// <summary>Finds a value, and renews its sliding expiration. Returns false for another table.</summary>
    public bool TryRead(ulong tableId, string key, out CacheItem? item, out bool isTouchDue)
    {
        item = null;
        isTouchDue = false;
        lock (_gate)
        {
            if (tableId != _tableId)
            {
                return false;
            }

            if (Find(key) is not { HasValue: true } entry)
            {
                return true;
            }

            var now = Now;
            if (!entry.IsExpired(now))
            {
                EntryBudget.Use(entry);
                isTouchDue = entry.Use(now);
                item = entry.ToItem(now);
            }

            return true;
        }
    }

    /// <summary>Writes or removes keys, unless they have a later stamp. The removal of a tag removes the entries that have it.</summary>
    public CacheReply Write(ulong tableId, params ReadOnlySpan<CacheItem> items)
    {
        lock (_gate)
        {
            if (tableId != _tableId)
            {
                return CacheReply.Refused;
            }

            var now = Now;
            var reply = CacheReply.Done;
            foreach (ref readonly var item in items)
            {
                _journal.OnWrite(item.Key);
                if (CacheKeyPrefixes.IsTag(item.Key))
                {
                    foreach (var tagged in _tagged.GetValueOrDefault(item.Key)?.ToArray() ?? [])
                    {
                        Put(CacheItem.Removal(tagged.Key) with { Stamp = tagged.Stamp }, tagged.Position, now);
                    }
                }
                else if (Find(item.Key) is { } existing && existing.Stamp >= item.Stamp)
                {
                    // A write that arrived after this call began is concurrent, and may win. An earlier one is ahead only by clock skew, so the caller retries.
                    var isSettled = existing.Stamp == item.Stamp || existing.WrittenAt > now - item.Age;
                    if (!isSettled)
                    {
                        reply = reply with { Stamp = Math.Max(reply.Stamp, existing.Stamp), Outbid = reply.Outbid.Add(item.Stamp) };
                    }

                    Position++;
                    existing.Position = Position;
                    continue;
                }

                // A member may just have copied an entry that is gone here, and whose stamp is not below that of its removal.
                if (RecentRemovals.Concerns(item) && _highestForgottenStamp >= item.Stamp)
                {
                    reply = reply with { Stamp = Math.Max(reply.Stamp, _highestForgottenStamp), Outbid = reply.Outbid.Add(item.Stamp) };
                }

                Position++;
                Put(item, Position, now).WrittenAt = now;
            }

            return reply;
        }
    }

    /// <summary>Stores a computed value, unless its key or a tag was written after a <see cref="Position"/>.</summary>
    public Outcome Fill(ulong tableId, in CacheItem item, long since, bool replaces = false)
    {
        lock (_gate)
        {
            var existing = Find(item.Key);
            if (tableId != _tableId || IsWrittenSince(item, since) || existing?.Stamp >= item.Stamp)
            {
                return Outcome.Outdated;
            }

            // A value may also have been set between the caller's miss and its watermark.
            if (!replaces && existing is { HasValue: true, WrittenAt: not null } && !existing.IsExpired(Now))
            {
                return Outcome.Outdated;
            }

            if (item.Key[0] == CacheKeyPrefixes.Distributed)
            {
                _journal.OnWrite(item.Key); // only a merge fills such a key, and a later merge must carry it on
            }

            Put(item, PositionOf(item.Key), Now);
            return Outcome.Done;
        }
    }

    /// <summary>Gets the next page of a partition for its new owner, with the tombstones. That does not count as a use.</summary>
    public CacheReply Copy(ulong tableId, int partition, long after)
    {
        lock (_gate)
        {
            if (tableId != _tableId)
            {
                return CacheReply.Refused;
            }

            var now = Now;
            var rest = _partitions[partition].Values.Where(entry => entry.Serial > after && !entry.IsExpired(now)).ToList();
            var page = TakePage(rest);
            var next = page.Count < rest.Count ? page[^1].Serial : 0;
            CopiesServed++;
            return new(Outcome.Done, [.. page.Select(entry => ToCopiedItem(entry, now))], next);
        }
    }

    /// <summary>Takes over the entries that this node asked for at the timestamp <paramref name="requestedAt"/>, unless it knows of later writes.</summary>
    public void TakeOver(ulong tableId, long requestedAt, params ReadOnlySpan<CacheItem> items)
    {
        lock (_gate)
        {
            if (tableId != _tableId)
            {
                return;
            }

            var now = Now;
            foreach (ref readonly var item in items)
            {
                var existing = Find(item.Key);
                if (existing?.Stamp >= item.Stamp)
                {
                    continue;
                }

                // A write that came here directly loses only to a concurrent one with a higher stamp, as it does at the other owner.
                TimeSpan? writtenAt = item.Age == TimeSpan.Zero ? null : time.GetElapsedTime(_start, requestedAt) - item.Age;
                var isWrittenHere = PositionOf(item.Key) > _tableStart;
                var isConcurrent = writtenAt > existing?.CalledAt;
                if (!isWrittenHere || isConcurrent)
                {
                    var kept = IsTagRemoved(item, _tableStart) ? CacheItem.Removal(item.Key) with { Stamp = item.Stamp } : item;
                    Put(kept, PositionOf(item.Key), now).WrittenAt = writtenAt;
                }
            }
        }
    }

    public bool IsComplete(int partition) => _isComplete[partition];

    public void Complete(ulong tableId, int partition)
    {
        lock (_gate)
        {
            _isComplete[partition] |= tableId == _tableId;
        }
    }

    /// <summary>Lists the keys that have a value.</summary>
    public string[] Keys()
    {
        lock (_gate)
        {
            return [.. _partitions.SelectMany(static entries => entries.Values).Where(static entry => entry.HasValue).Select(static entry => entry.Key)];
        }
    }

    /// <summary>Skips the partitions that are being copied. A removal there could make the copy skip other keys: see <see cref="_forgotten"/>.</summary>
    public void RemoveExpired()
    {
        var now = Now;
        foreach (var partition in Enumerable.Range(0, _partitions.Length).Where(i => i == PartitionTable.Size || _isComplete[i]))
        {
            lock (_gate)
            {
                _partitions[partition].Values.Where(entry => entry.IsExpired(now)).ToList().ForEach(Remove);
            }
        }
    }

    private static List<CacheEntry> TakePage(List<CacheEntry> entries)
    {
        List<CacheEntry> page = [];
        var bytes = 0L;
        foreach (var entry in entries.OrderBy(static entry => entry.Serial))
        {
            page.Add(entry);
            bytes += entry.Size;
            if (bytes >= CopyBytes)
            {
                break;
            }
        }

        return page;
    }

    private static CacheItem ToCopiedItem(CacheEntry entry, TimeSpan now)
    {
        // An age of zero stands for a computed value, so a written one gets an extra tick.
        var age = entry.WrittenAt is { } writtenAt ? now - writtenAt + TimeSpan.FromTicks(1) : TimeSpan.Zero;
        return entry.ToItem(now) with { Age = age };
    }

    private static int Slot(string key) => (int)(CacheKeyPrefixes.Hash(key) % ForgottenSlots) + (key[0] == CacheKeyPrefixes.Distributed ? ForgottenSlots : 0);

    private Dictionary<string, CacheEntry> HomeOf(string key) =>
        _partitions[CacheKeyPrefixes.IsTag(key) ? PartitionTable.Size : CacheKeyPrefixes.PartitionOf(key)];

    private CacheEntry? Find(string key) => HomeOf(key).TryGetValue(key, out var entry) ? entry : null;

    private CacheItem LatestOf(string key) => Find(key) is { HasValue: true } entry && !entry.IsExpired(Now) ? entry.ToItem(Now) : CacheItem.Removal(key);

    private long PositionOf(string key) => Find(key)?.Position ?? _forgotten[Slot(key)];

    private bool IsTagRemoved(in CacheItem item, long since) => item.Tags.Length > 0 && Array.Exists(item.Tags, tag => PositionOf(tag) > since);

    private bool IsWrittenSince(in CacheItem item, long since) => PositionOf(item.Key) > since || IsTagRemoved(item, since);

    private CacheEntry Put(in CacheItem item, long position, TimeSpan now)
    {
        var entry = new CacheEntry(item.Value is null ? item with { Lifetime = TombstoneLifetime } : item, now) { Position = position };
        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(HomeOf(item.Key), item.Key, out _);
        if (place is null)
        {
            _serial++;
            entry.Serial = _serial;
        }
        else
        {
            Unlink(place);
            entry.Serial = place.Serial;
        }

        place = entry;
        HighestStamp = Math.Max(HighestStamp, item.Stamp);
        budget.Add(entry);
        foreach (var tag in entry.Tags)
        {
            ref var tagged = ref CollectionsMarshal.GetValueRefOrAddDefault(_tagged, tag, out _);
            tagged ??= [];
            tagged.Add(entry);
        }

        while (budget.FindVictim() is { } victim)
        {
            Remove(victim);
            Evictions++;
        }

        return entry;
    }

    private void Remove(CacheEntry entry)
    {
        HomeOf(entry.Key).Remove(entry.Key);
        Unlink(entry);
        ref var forgotten = ref _forgotten[Slot(entry.Key)];
        forgotten = Math.Max(forgotten, entry.Position);
        _highestForgottenStamp = Math.Max(_highestForgottenStamp, entry.Stamp);
    }

    private void Unlink(CacheEntry entry)
    {
        budget.Remove(entry);
        foreach (var tag in entry.Tags)
        {
            if (_tagged.TryGetValue(tag, out var tagged) && tagged.Remove(entry) && tagged.Count == 0)
            {
                _tagged.Remove(tag);
            }
        }
    }
}
