namespace Gossip.Swim;

/// <summary>A hash table that stores rumours (updates spread by gossip) in one array.</summary>
/// <remarks>
/// A large cluster that is changing has many rumours, and each rumour moves between linked lists about a dozen times. The links are array indexes, which,
/// unlike references, cost the garbage collector nothing. Adjacent rumours also share cache lines.
/// </remarks>
internal sealed class RumourTable
{
    /// <summary>The index that means "no rumour". Index 0 is never used, so an uninitialised link is a null link.</summary>
    public const int None = 0;

    /// <summary>The initial capacity. The table shrinks back to it when the last rumour is removed.</summary>
    private const int InitialCapacity = 64;

    private Rumour[] _rumours = new Rumour[InitialCapacity];
    private int[] _buckets = new int[InitialCapacity]; // same length as _rumours, which is a power of two
    private int _free; // the head of the free list, which is linked through NextInBucket
    private int _used = 1;

    public int Count { get; private set; }

    public ref Rumour this[int index] => ref _rumours[index];

    /// <summary>Gets the index of the rumour with a key, or <see cref="None"/> if there is none.</summary>
    public int Find(RumourKey key)
    {
        var index = _buckets[BucketOf(key)];
        while (index != None && _rumours[index].Key != key)
        {
            index = _rumours[index].NextInBucket;
        }

        return index;
    }

    /// <summary>Adds a rumour, and returns its index. Its key must not be in the table yet.</summary>
    public int Add(Rumour rumour)
    {
        var index = AllocateEntry();
        _rumours[index] = rumour;
        Link(index);
        Count++;
        return index;
    }

    public void Remove(int index)
    {
        Unlink(index);
        _rumours[index] = new Rumour { NextInBucket = _free };
        _free = index;
        Count--;
        if (Count == 0 && _rumours.Length > InitialCapacity)
        {
            _rumours = new Rumour[InitialCapacity];
            _buckets = new int[InitialCapacity];
            _free = None;
            _used = 1;
        }
    }

    private int AllocateEntry()
    {
        if (_free != None)
        {
            var index = _free;
            _free = _rumours[index].NextInBucket;
            return index;
        }

        if (_used == _rumours.Length)
        {
            Grow();
        }

        return _used++;
    }

    /// <summary>Doubles the capacity, and rehashes all entries. It is called only when the table is full, so there are no free entries to skip.</summary>
    private void Grow()
    {
        Array.Resize(ref _rumours, _rumours.Length * 2);
        _buckets = new int[_rumours.Length];
        for (var index = 1; index < _used; index++)
        {
            Link(index);
        }
    }

    private void Link(int index)
    {
        ref var rumour = ref _rumours[index];
        ref var head = ref _buckets[BucketOf(rumour.Key)];
        rumour.NextInBucket = head;
        head = index;
    }

    private void Unlink(int index)
    {
        ref var rumour = ref _rumours[index];
        ref var head = ref _buckets[BucketOf(rumour.Key)];
        if (head == index)
        {
            head = rumour.NextInBucket;
            return;
        }

        var before = head;
        while (_rumours[before].NextInBucket != index)
        {
            before = _rumours[before].NextInBucket;
        }

        _rumours[before].NextInBucket = rumour.NextInBucket;
    }

    private int BucketOf(RumourKey key) => key.GetHashCode() & (_buckets.Length - 1);
}
