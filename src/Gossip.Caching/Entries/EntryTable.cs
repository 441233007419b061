using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>
/// The entries of this node, within a budget. Calls name the <see cref="Round"/> that they belong to, and those of another one change nothing. Thread-safe.
/// </summary>
internal sealed class EntryTable(long maxBytes, TimeProvider time)
{
    /// <summary>How long the record of a removal is kept. It stops older writes that are still under way, so it outlasts their timeouts.</summary>
    private static readonly TimeSpan RemovalLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, CacheEntry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<CacheEntry>> _tagged = new(StringComparer.Ordinal);
    private readonly LinkedList<CacheEntry> _byUse = new();
    private readonly WriteJournal _journal = new();

    /// <summary>For the keys that fall into each slot: the latest write whose entry is gone.</summary>
    private readonly long[] _forgotten = new long[WriteJournal.Capacity];

    private ulong _round;
    private long _roundStart;

    public long Bytes { get; private set; }

    public int Count => _byUse.Count;

    public long Evictions { get; private set; }

    /// <summary>The number of writes so far. Pass it to <see cref="HasChanged"/> later.</summary>
    public long Position => _journal.Position;

    /// <summary>The highest stamp that was written here. This node's own stamps stay above it.</summary>
    public long HighestStamp { get; private set; }

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Refuses the calls of earlier rounds from now on. Drops the local copies, because their owners may have changed unseen.</summary>
    public void BeginRound(ulong round)
    {
        lock (_gate)
        {
            (_round, _roundStart) = (round, Position);
            RemoveAll(static entry => entry.IsLocalCopy);
        }
    }

    /// <summary>Finds a value, and renews its sliding expiration. <c>IsTouchDue</c> says whether the other owners should renew it, too.</summary>
    public (Outcome Outcome, CacheItem Item, bool IsTouchDue) Read(ulong round, string key, bool takesLocalCopy = true)
    {
        lock (_gate)
        {
            var now = Now;
            if (!IsCurrent(round))
            {
                return (Outcome.OtherRound, default, false);
            }

            if (!_entries.TryGetValue(key, out var entry) || !entry.HasValue || entry.IsExpired(now) || (entry.IsLocalCopy && !takesLocalCopy))
            {
                return (Outcome.Missing, default, false);
            }

            _byUse.Remove(entry.Node);
            _byUse.AddFirst(entry.Node);
            var isTouchDue = entry.Use(now);
            return (Outcome.Done, entry.ToItem(now), isTouchDue);
        }
    }

    /// <summary>Writes or removes a key, and removes the entries that have this key as a tag. Returns the stamp of a later write that prevents it.</summary>
    public (Outcome Outcome, long Stamp) Write(ulong round, in CacheItem item)
    {
        lock (_gate)
        {
            if (!IsCurrent(round))
            {
                return (Outcome.OtherRound, 0);
            }

            var later = 0L;
            HighestStamp = Math.Max(HighestStamp, item.Stamp);
            foreach (var tagged in _tagged.GetValueOrDefault(item.Key)?.ToArray() ?? [])
            {
                later = Math.Max(later, tagged.Stamp); // a local copy of it is only refused by a removal with a higher stamp
                Remove(tagged);
            }

            // An equal stamp is that of the same write, which was reserved or copied here.
            if (_entries.GetValueOrDefault(item.Key) is { } existing
                && (existing.Stamp > item.Stamp || (existing.Stamp == item.Stamp && !existing.IsLocalCopy)))
            {
                return (Outcome.Later, Math.Max(later, existing.Stamp));
            }

            // After a later removal of one of its tags, the write still replaces the old value.
            later = Math.Max(later, StampOfTags(item));
            var kept = item.Value is not null && later < item.Stamp
                ? item
                : CacheItem.Removal(item.Key) with { Stamp = item.Stamp, Lifetime = RemovalLifetime };
            Put(new CacheEntry(kept, Now) { Position = _journal.Add(item.Key) }, isRecent: true);
            return (later < item.Stamp ? Outcome.Done : Outcome.Later, later);
        }
    }

    /// <summary>Takes over an entry from its previous owner, unless its key was written in this round.</summary>
    public Outcome TakeOver(ulong round, in CacheItem item)
    {
        lock (_gate)
        {
            var (now, existing) = (Now, _entries.GetValueOrDefault(item.Key));
            if (!HasChanged(round, item.Key, item.Tags, _roundStart) && (existing is not { HasValue: true, IsLocalCopy: false } || existing.IsExpired(now)))
            {
                // In a full table, it only displaces entries that were used longer ago.
                Put(new CacheEntry(item, now) { Position = PositionOf(item.Key) }, isRecent: item.Idle <= _byUse.Last?.Value.ToItem(now).Idle);
            }

            return IsCurrent(round) ? Outcome.Done : Outcome.OtherRound;
        }
    }

    /// <summary>Keeps a local copy of a value that was read or computed, unless its key or a tag was written meanwhile.</summary>
    public void KeepLocalCopy(ulong round, in CacheItem item, long since)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(item.Key) is not { HasValue: true, IsLocalCopy: false })
            {
                TryPutLocal(round, item, since);
            }
        }
    }

    /// <summary>
    /// Notes the stamp of a computed value before it is sent, unless its key or a tag was written meanwhile. A removal that comes here later then learns
    /// that it must be repeated above that stamp.
    /// </summary>
    public bool TryReserve(ulong round, in CacheItem item, long since)
    {
        lock (_gate)
        {
            return TryPutLocal(round, item with { Value = null, Lifetime = RemovalLifetime }, since);
        }
    }

    /// <summary>Whether the round has ended, or a key or one of its tags may have been written since a <see cref="Position"/>.</summary>
    public bool HasChanged(ulong round, string key, string[] tags, long since)
    {
        lock (_gate)
        {
            return !IsCurrent(round) || PositionOf(key) > since || IsWritten(tags, since);
        }
    }

    /// <summary>Whether one of some keys may have been written since a <see cref="Position"/>.</summary>
    public bool IsWritten(string[] keys, long since)
    {
        lock (_gate)
        {
            return Array.Exists(keys, key => PositionOf(key) > since);
        }
    }

    /// <inheritdoc cref="WriteJournal.Since"/>
    public ulong[]? WrittenSince(long position)
    {
        lock (_gate)
        {
            return _journal.Since(position);
        }
    }

    /// <summary>Drops the entries whose key or tag has one of the hashes, or all entries for null. Returns their number.</summary>
    public int Drop(ulong[]? hashes)
    {
        var written = hashes?.ToHashSet();
        lock (_gate)
        {
            return hashes is [] ? 0 : RemoveAll(entry => entry.HasValue && (IsWritten(entry.Key) || Array.Exists(entry.Tags, IsWritten)));
        }

        bool IsWritten(string name) => written?.Contains(KeySpace.Hash(name)) != false;
    }

    /// <summary>Lists the keys to hand over, the most recently used last.</summary>
    public string[] Keys()
    {
        lock (_gate)
        {
            return [.. _byUse.Where(static entry => entry is { HasValue: true, IsLocalCopy: false }).Select(static entry => entry.Key).Reverse()];
        }
    }

    /// <summary>Gets an entry to hand over. That does not count as a use.</summary>
    public CacheItem? Peek(string key)
    {
        lock (_gate)
        {
            var now = Now;
            return _entries.GetValueOrDefault(key) is { HasValue: true, IsLocalCopy: false } entry && !entry.IsExpired(now) ? entry.ToItem(now) : null;
        }
    }

    /// <summary>Drops an entry that its new owners have.</summary>
    public void Release(ulong round, string key)
    {
        lock (_gate)
        {
            if (IsCurrent(round) && _entries.GetValueOrDefault(key) is { HasValue: true } entry)
            {
                Remove(entry);
            }
        }
    }

    public void RemoveExpired()
    {
        var now = Now;
        lock (_gate)
        {
            RemoveAll(entry => entry.IsExpired(now));
        }
    }

    private static int Slot(string key) => (int)(KeySpace.Hash(key) % WriteJournal.Capacity);

    private bool IsCurrent(ulong round) => round == _round && round != Round.None;

    private long StampOf(string key) => _entries.GetValueOrDefault(key)?.Stamp ?? 0;

    private long StampOfTags(in CacheItem item) => item.Tags.Length == 0 ? 0 : item.Tags.Max(StampOf);

    private long PositionOf(string key) => _entries.GetValueOrDefault(key)?.Position ?? _forgotten[Slot(key)];

    /// <summary>The stamps catch a write that is under way, and came here before it reached the owner that answered.</summary>
    private bool TryPutLocal(ulong round, in CacheItem item, long since)
    {
        if (HasChanged(round, item.Key, item.Tags, since) || StampOf(item.Key) > item.Stamp || (item.Tags.Length > 0 && StampOfTags(item) >= item.Stamp))
        {
            return false;
        }

        Put(new CacheEntry(item, Now) { Position = PositionOf(item.Key), IsLocalCopy = true }, isRecent: true);
        return true;
    }

    private void Put(CacheEntry entry, bool isRecent)
    {
        if (_entries.TryGetValue(entry.Key, out var replaced))
        {
            Unlink(replaced);
        }

        _entries[entry.Key] = entry;
        Bytes += entry.Size;
        if (isRecent)
        {
            _byUse.AddFirst(entry.Node);
        }
        else
        {
            _byUse.AddLast(entry.Node);
        }

        foreach (var tag in entry.Tags)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_tagged, tag, out _) ??= []).Add(entry);
        }

        for (; Bytes > maxBytes; Evictions++)
        {
            Remove(_byUse.Last!.Value);
        }
    }

    private int RemoveAll(Func<CacheEntry, bool> condition)
    {
        var removed = _byUse.Where(condition).ToList();
        removed.ForEach(Remove);
        return removed.Count;
    }

    private void Remove(CacheEntry entry)
    {
        _entries.Remove(entry.Key);
        Unlink(entry);
        ref var forgotten = ref _forgotten[Slot(entry.Key)];
        forgotten = Math.Max(forgotten, entry.Position);
    }

    private void Unlink(CacheEntry entry)
    {
        _byUse.Remove(entry.Node);
        Bytes -= entry.Size;
        foreach (var tag in entry.Tags)
        {
            if (_tagged.TryGetValue(tag, out var tagged) && tagged.Remove(entry) && tagged.Count == 0)
            {
                _tagged.Remove(tag);
            }
        }
    }
}
