namespace Gossip.Caching;

/// <summary>What an owner knows of the writes to a key since another node's cache went its own way.</summary>
internal enum Past
{
    /// <summary>The key or one of its tags was written. An owner of version 0.4 always says this.</summary>
    Written,

    /// <summary>The owner came later, and has copied a write of unknown age.</summary>
    Inherited,

    /// <summary>The owner came later, and knows of no write.</summary>
    Unknown,

    /// <summary>The owner has got all writes of the key since then, and there was none.</summary>
    Unchanged,
}

/// <summary>What was written to a cache that has yielded to another one.</summary>
/// <param name="Items">The keys, each with its last value if it has one.</param>
/// <param name="IsWhole">Whether the journal had room for all keys.</param>
/// <param name="Origin">The <see cref="PartitionTable.Origin"/> of that cache.</param>
internal sealed record Leftovers(List<CacheItem> Items, bool IsWhole, ulong Origin);

/// <summary>
/// Notes what two halves of a cache need when they meet. For the half that yields: the first keys written in a new seat or after a tie, when another cache may
/// go on unseen. For the half that stays: how many writes came before each node lost its seat. Guarded by the lock of <see cref="EntryTable"/>.
/// </summary>
internal sealed class SplitJournal
{
    /// <summary>Bytes for about 16 000 keys of sessions, and what a key takes besides its characters.</summary>
    private const int Capacity = 2 << 20, Overhead = 56;

    private readonly OrderedDictionary<NodeInstance, (long Table, long Position)> _departures = [];

    /// <summary>For each partition: the number of the latest table under which it was written elsewhere only.</summary>
    private readonly long[] _missedAt = new long[PartitionTable.Size];

    private PartitionTable? _table;
    private Seat? _seat;
    private long _seatStart;
    private int _room;

    public HashSet<string> Keys { get; private set; } = new(StringComparer.Ordinal);

    public bool IsWhole => _room > 0;

    public ulong Origin => _table?.Origin ?? 0;

    /// <summary>Takes the next table, and the <see cref="EntryTable.Position"/> before its first write.</summary>
    public void Enter(PartitionTable? table, Seat? seat, long position)
    {
        if (seat != _seat || table?.Ties > _table?.Ties)
        {
            Keys = new(StringComparer.Ordinal);
            _room = Capacity;
        }

        if (seat != _seat)
        {
            _departures.Clear();
            _seatStart = position;
            Array.Clear(_missedAt);
        }
        else if (seat is not null)
        {
            foreach (var departed in _table!.Seats.Where(other => !table!.Has(other.Id)))
            {
                _departures.Remove(departed.Node);
                _departures.Add(departed.Node, (table!.Number, position));
            }
        }

        while (_departures.Count > PartitionTable.MaxSeats)
        {
            _departures.RemoveAt(0);
        }

        if (seat is not null)
        {
            NoteMissedPartitions(table!, seat);
        }

        _table = table;
        _seat = seat;
    }

    public void OnWrite(string key)
    {
        if (_room > 0 && Keys.Add(key))
        {
            _room -= Overhead + (key.Length * sizeof(char));
        }
    }

    /// <summary>Gets the position after which another node has missed this one's writes, and whether this node has had all of a partition since.</summary>
    public (long Position, bool IsWitness) Recall(NodeInstance other, int partition) =>
        _departures.TryGetValue(other, out var departure) ? (departure.Position, _missedAt[partition] < departure.Table) : (_seatStart, false);

    private void NoteMissedPartitions(PartitionTable table, Seat seat)
    {
        for (var i = 0; i < _missedAt.Length; i++)
        {
            var writers = table.Partitions[i].Writers;
            if (writers != 0 && (writers & seat.Bit) == 0)
            {
                _missedAt[i] = table.Number;
            }
        }
    }
}
