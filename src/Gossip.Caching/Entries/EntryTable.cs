using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>The entries of this node. Calls name their <see cref="PartitionTable"/>, and those of another one change nothing. Thread-safe.</summary>
internal sealed class EntryTable(EntryBudget budget, TimeProvider time)
{
    /// <summary>Small enough not to hold up the reads that share the connection.</summary>
    private const int CopyBytes = 256 << 10;

    private const int ForgottenSlots = 16 << 10;

    /// <summary>How long the record of a removal is kept. It stops older writes that are still under way, so it outlasts their timeouts.</summary>
    private static readonly TimeSpan RemovalLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, HashSet<CacheEntry>> _tagged = new(StringComparer.Ordinal);

    /// <summary>The entries of each partition, and last the records of removed tags.</summary>
    private readonly Dictionary<string, CacheEntry>[] _partitions =
        [.. Enumerable.Range(0, PartitionTable.Size + 1).Select(static _ => new Dictionary<string, CacheEntry>(StringComparer.Ordinal))];

    private readonly bool[] _isComplete = new bool[PartitionTable.Size];

    /// <summary>For the keys that fall into each slot: the latest write whose entry is gone. Sessions have their own, so pages cannot cost one.</summary>
    private readonly long[] _forgotten = new long[2 * ForgottenSlots];

    private readonly SplitJournal _journal = new();
    private Leftovers? _leftovers;
    private ulong _tableId;
    private Seat? _seat;
    private long _tableStart;
    private long _serial;

    public EntryBudget Budget => budget;

    public long Evictions { get; private set; }

    /// <summary>The number of writes so far.</summary>
    public long Position { get; private set; }

    /// <summary>The number of answers to nodes that copy from this one.</summary>
    public long CopiesServed { get; private set; }

    /// <summary>The highest stamp that was here. This node's own stamps stay above it.</summary>
    public long HighestStamp { get; private set; }

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Refuses the calls of earlier tables from now on, and drops the partitions that writes no longer reach here.</summary>
    /// <param name="table">The table.</param>
    /// <param name="seat">This node's seat in it.</param>
    /// <param name="hasYielded">Whether the table is that of another cache, into which the latest writes must be merged.</param>
    /// <returns>The number of entries that were dropped.</returns>
    public int Enter(PartitionTable? table, Seat? seat, bool hasYielded = false)
    {
        lock (_gate)
        {
            _leftovers = hasYielded ? new([.. _journal.Keys.Select(LatestOf)], _journal.IsWhole, _journal.Origin) : _leftovers;
            _journal.Enter(table, seat, Position);
            var before = budget.Count;
            for (var i = 0; i < PartitionTable.Size; i++)
            {
                var (partition, bit) = (table?.Partitions[i] ?? default, seat?.Bit ?? 0);
                if (seat != _seat || (partition.Writers & bit) == 0)
                {
                    _partitions[i].Values.ToList().ForEach(Unlink);
                    (_partitions[i], _isComplete[i]) = (new(StringComparer.Ordinal), false);
                }

                _isComplete[i] |= (partition.Readers & bit) != 0;
            }

            (_tableId, _seat, _tableStart) = (seat is null ? 0 : table!.Id, seat, Position);
            return before - budget.Count;
        }
    }

    public Leftovers? TakeLeftovers() => Interlocked.Exchange(ref _leftovers, null);

    /// <summary>Tells a node whose cache has yielded whether this one has written a key meanwhile.</summary>
    public Past PastOf(in CacheItem item, NodeInstance asker)
    {
        lock (_gate)
        {
            var (since, isWitness) = _journal.Recall(asker, KeySpace.PartitionOf(item.Key));
            return PositionOf(item.Key) > since || IsTagRemoved(item, since) ? Past.Written
                : isWitness ? Past.Unchanged
                : Find(item.Key)?.WrittenAt is null ? Past.Unknown
                : Past.Inherited;
        }
    }

    /// <summary>Finds a value, and renews its sliding expiration. Returns false for another table.</summary>
    public bool TryRead(ulong tableId, string key, out CacheItem? item, out bool isTouchDue)
    {
        (item, isTouchDue) = (null, false);
        lock (_gate)
        {
            if (tableId == _tableId && Find(key) is { HasValue: true } entry && Now is var now && !entry.IsExpired(now))
            {
                EntryBudget.Use(entry);
                (isTouchDue, item) = (entry.Use(now), entry.ToItem(now));
            }

            return tableId == _tableId;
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

            var (now, reply) = (Now, CacheReply.Done);
            foreach (ref readonly var item in items)
            {
                _journal.OnWrite(item.Key);
                if (KeySpace.IsTag(item.Key))
                {
                    foreach (var tagged in _tagged.GetValueOrDefault(item.Key)?.ToArray() ?? [])
                    {
                        Put(CacheItem.Removal(tagged.Key) with { Stamp = tagged.Stamp }, tagged.Position, now);
                    }
                }
                else if (Find(item.Key) is { } existing && existing.Stamp >= item.Stamp)
                {
                    // A write that came here after this call began may stay. An earlier one is only ahead by its clock, so this call must write again.
                    var isSettled = existing.Stamp == item.Stamp || existing.WrittenAt > now - item.Age;
                    reply = isSettled ? reply : reply with { Stamp = Math.Max(reply.Stamp, existing.Stamp), Outbid = reply.Outbid.Add(item.Stamp) };
                    existing.Position = ++Position;
                    continue;
                }

                Put(item, ++Position, now).WrittenAt = now;
            }

            return reply;
        }
    }

    /// <summary>Stores a computed value, unless its key or a tag was written after a <see cref="Position"/>.</summary>
    public Outcome Fill(ulong tableId, in CacheItem item, long since, bool replaces = false)
    {
        lock (_gate)
        {
            // A value may also have been set between the miss and the position.
            var existing = Find(item.Key);
            if (tableId != _tableId || PositionOf(item.Key) > since || IsTagRemoved(item, since) || existing?.Stamp >= item.Stamp
                || (!replaces && existing is { HasValue: true, WrittenAt: not null } && !existing.IsExpired(Now)))
            {
                return Outcome.Outdated;
            }

            if (item.Key[0] == KeySpace.Distributed)
            {
                _journal.OnWrite(item.Key); // not computed but merged, and this cache may yield in its turn
            }

            Put(item, PositionOf(item.Key), Now);
            return Outcome.Done;
        }
    }

    /// <summary>Gets the next entries of a partition for its new owner, with the records of removals. That does not count as a use.</summary>
    public CacheReply Copy(ulong tableId, int partition, long after)
    {
        lock (_gate)
        {
            if (tableId != _tableId)
            {
                return CacheReply.Refused;
            }

            var (now, bytes) = (Now, 0L);
            var rest = _partitions[partition].Values.Where(entry => entry.Serial > after && !entry.IsExpired(now)).ToList();
            var page = rest.OrderBy(static entry => entry.Serial).TakeWhile(entry => (bytes += entry.Size) - entry.Size < CopyBytes).ToList();
            CopiesServed++;
            var items = page.Select(entry => entry.ToItem(now) with { Age = now - entry.WrittenAt + TimeSpan.FromTicks(1) ?? default });
            return new(Outcome.Done, [.. items], page.Count < rest.Count ? page[^1].Serial : 0);
        }
    }

    /// <summary>Takes over the entries that this node asked for at the timestamp <paramref name="askedAt"/>, unless it knows of later writes.</summary>
    public void TakeOver(ulong tableId, long askedAt, params ReadOnlySpan<CacheItem> items)
    {
        lock (_gate)
        {
            var now = Now;
            foreach (ref readonly var item in tableId == _tableId ? items : [])
            {
                // A write that came here directly yields only to a concurrent one with a higher stamp, as it does at the other owner.
                var (existing, writtenAt) = (Find(item.Key), item.Age == default ? default(TimeSpan?) : time.GetElapsedTime(_start, askedAt) - item.Age);
                if (!(existing?.Stamp >= item.Stamp) && (PositionOf(item.Key) <= _tableStart || writtenAt > existing?.CalledAt))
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

    /// <summary>Leaves out the partitions that are being copied, where an expired entry still says which key exactly was written.</summary>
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

    private static int Slot(string key) => (int)(KeySpace.Hash(key) % ForgottenSlots) + (key[0] == KeySpace.Distributed ? ForgottenSlots : 0);

    private Dictionary<string, CacheEntry> HomeOf(string key) => _partitions[KeySpace.IsTag(key) ? PartitionTable.Size : KeySpace.PartitionOf(key)];

    private CacheEntry? Find(string key) => HomeOf(key).TryGetValue(key, out var entry) ? entry : null;

    private CacheItem LatestOf(string key) => Find(key) is { HasValue: true } entry && !entry.IsExpired(Now) ? entry.ToItem(Now) : CacheItem.Removal(key);

    private long PositionOf(string key) => Find(key)?.Position ?? _forgotten[Slot(key)];

    private bool IsTagRemoved(in CacheItem item, long since) => item.Tags.Length > 0 && Array.Exists(item.Tags, tag => PositionOf(tag) > since);

    private CacheEntry Put(in CacheItem item, long position, TimeSpan now)
    {
        var entry = new CacheEntry(item.Value is null ? item with { Lifetime = RemovalLifetime } : item, now) { Position = position };
        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(HomeOf(item.Key), item.Key, out _);
        if (place is not null)
        {
            Unlink(place);
        }

        (entry.Serial, place, HighestStamp) = (place?.Serial ?? ++_serial, entry, Math.Max(HighestStamp, item.Stamp));
        budget.Add(entry);
        foreach (var tag in entry.Tags)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_tagged, tag, out _) ??= []).Add(entry);
        }

        for (; budget.Victim is { } victim; Evictions++)
        {
            Remove(victim);
        }

        return entry;
    }

    private void Remove(CacheEntry entry)
    {
        HomeOf(entry.Key).Remove(entry.Key);
        Unlink(entry);
        ref var forgotten = ref _forgotten[Slot(entry.Key)];
        forgotten = Math.Max(forgotten, entry.Position);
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
