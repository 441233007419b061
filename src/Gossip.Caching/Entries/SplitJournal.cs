namespace Gossip.Caching;

/// <summary>What an owner knows of the writes to a key since the requesting node's cache split off.</summary>
internal enum KeyHistory
{
    /// <summary>The key or one of its tags was written.</summary>
    Written,

    /// <summary>The owner got the partition after the split, and has copied a write of unknown age.</summary>
    Inherited,

    /// <summary>The owner got the partition after the split, and knows of no write.</summary>
    Unknown,

    /// <summary>The owner has had the partition since the split, and the key was not written.</summary>
    Unchanged,
}

/// <summary>What was written to a cache that has yielded to another one.</summary>
/// <param name="Items">The keys, each with its last value if it has one.</param>
/// <param name="IsComplete">Whether the journal had room for all keys.</param>
/// <param name="Origin">The <see cref="PartitionTable.Origin"/> of that cache.</param>
internal sealed record UnmergedWrites(List<CacheItem> Items, bool IsComplete, ulong Origin);

/// <summary>
/// Records what the two sides of a split need for their merge. The side that yields needs the keys that were written since this node joined, or since the
/// last tie. The side that stays needs the write position at which each member was removed. Guarded by the lock of <see cref="EntryTable"/>.
/// </summary>
internal sealed class SplitJournal
{
    /// <summary>Bytes for about 16 000 keys of sessions.</summary>
    private const int Capacity = 2 << 20;

    /// <summary>The bytes that a key takes besides its characters.</summary>
    private const int Overhead = 56;

    private readonly OrderedDictionary<NodeInstance, (long Table, long Position)> _departures = [];

    /// <summary>For each partition: the number of the latest table under which its writes did not reach this node.</summary>
    private readonly long[] _missedAt = new long[PartitionTable.Size];

    private PartitionTable? _table;
    private CacheMember? _member;
    private long _joinPosition;
    private int _freeBytes;

    public HashSet<string> Keys { get; private set; } = new(StringComparer.Ordinal);

    public bool IsComplete => _freeBytes > 0;

    public ulong Origin => _table?.Origin ?? 0;

    /// <summary>Takes the next table, and the <see cref="EntryTable.Position"/> before its first write.</summary>
    public void Install(PartitionTable? table, CacheMember? member, long position)
    {
        if (member != _member || table?.Ties > _table?.Ties)
        {
            Keys = new(StringComparer.Ordinal);
            _freeBytes = Capacity;
        }

        if (member != _member)
        {
            _departures.Clear();
            _joinPosition = position;
            Array.Clear(_missedAt);
        }
        else if (member is not null)
        {
            foreach (var departed in _table!.Members.Where(other => !table!.Has(other.Id)))
            {
                _departures.Remove(departed.Node);
                _departures.Add(departed.Node, (table!.Number, position));
            }
        }

        while (_departures.Count > PartitionTable.MaxMembers)
        {
            _departures.RemoveAt(0);
        }

        if (member is not null)
        {
            RecordMissedPartitions(table!, member);
        }

        _table = table;
        _member = member;
    }

    public void OnWrite(string key)
    {
        if (_freeBytes > 0 && Keys.Add(key))
        {
            _freeBytes -= Overhead + (key.Length * sizeof(char));
        }
    }

    /// <summary>Gets the position after which another node has missed this one's writes, and whether this node has had all of a partition since.</summary>
    public (long Position, bool HasSeenAllWrites) FindSplitPoint(NodeInstance other, int partition)
    {
        if (!_departures.TryGetValue(other, out var departure))
        {
            return (_joinPosition, false);
        }

        return (departure.Position, _missedAt[partition] < departure.Table);
    }

    private void RecordMissedPartitions(PartitionTable table, CacheMember member)
    {
        for (var i = 0; i < _missedAt.Length; i++)
        {
            var writers = table.Partitions[i].Writers;
            if (writers != 0 && (writers & member.Bit) == 0)
            {
                _missedAt[i] = table.Number;
            }
        }
    }
}
