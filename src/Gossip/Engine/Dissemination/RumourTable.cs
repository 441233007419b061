namespace Gossip.Engine;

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
    private const int MinPlaces = 64;

    private Rumour[] _rumours = new Rumour[MinPlaces];
    private int[] _buckets = new int[MinPlaces]; // same length as _rumours, which is a power of two
    private int _free; // the head of the free list, which is linked through NextInBucket
    private int _used = 1;

    public int Count { get; private set; }

    public ref Rumour this[int place] => ref _rumours[place];

    /// <summary>Gets the index of the rumour with a key, or <see cref="None"/> if there is none.</summary>
    public int Find(RumourKey key)
    {
        var place = _buckets[BucketOf(key)];
        while (place != None && _rumours[place].Key != key)
        {
            place = _rumours[place].NextInBucket;
        }

        return place;
    }

    /// <summary>Adds a rumour, and returns its index. Its key must not be in the table yet.</summary>
    public int Add(Rumour rumour)
    {
        var place = TakePlace();
        _rumours[place] = rumour;
        Link(place);
        Count++;
        return place;
    }

    public void Remove(int place)
    {
        Unlink(place);
        _rumours[place] = new Rumour { NextInBucket = _free };
        _free = place;
        Count--;
        if (Count == 0 && _rumours.Length > MinPlaces)
        {
            _rumours = new Rumour[MinPlaces];
            _buckets = new int[MinPlaces];
            _free = None;
            _used = 1;
        }
    }

    private int TakePlace()
    {
        if (_free != None)
        {
            var place = _free;
            _free = _rumours[place].NextInBucket;
            return place;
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
        for (var place = 1; place < _used; place++)
        {
            Link(place);
        }
    }

    private void Link(int place)
    {
        ref var rumour = ref _rumours[place];
        ref var head = ref _buckets[BucketOf(rumour.Key)];
        rumour.NextInBucket = head;
        head = place;
    }

    private void Unlink(int place)
    {
        ref var rumour = ref _rumours[place];
        ref var head = ref _buckets[BucketOf(rumour.Key)];
        if (head == place)
        {
            head = rumour.NextInBucket;
            return;
        }

        var before = head;
        while (_rumours[before].NextInBucket != place)
        {
            before = _rumours[before].NextInBucket;
        }

        _rumours[before].NextInBucket = rumour.NextInBucket;
    }

    private int BucketOf(RumourKey key) => key.GetHashCode() & (_buckets.Length - 1);
}
