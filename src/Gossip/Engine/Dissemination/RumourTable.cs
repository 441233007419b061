namespace Gossip.Engine;

/// <summary>Rumours side by side in one array, found by their keys.</summary>
/// <remarks>
/// While a large cluster changes, it has many rumours, and each of them moves between lists a dozen times. The links are array indexes ("places"),
/// which, unlike references, cost the garbage collector nothing. Neighbouring rumours share cache lines.
/// </remarks>
internal sealed class RumourTable
{
    /// <summary>Means that there is no rumour. The first place is never used, so links that were never set lead nowhere.</summary>
    public const int None = 0;

    /// <summary>The number of places that stay allocated when the last rumour is removed.</summary>
    private const int MinPlaces = 64;

    private Rumour[] _rumours = new Rumour[MinPlaces];
    private int[] _buckets = new int[MinPlaces]; // always as many as places, a power of two
    private int _free; // the removed places, linked like a bucket
    private int _used = 1;

    public int Count { get; private set; }

    public ref Rumour this[int place] => ref _rumours[place];

    /// <summary>Gets the place of a rumour, or <see cref="None"/>.</summary>
    public int Find(RumourKey key)
    {
        var place = _buckets[BucketOf(key)];
        while (place != None && _rumours[place].Key != key)
        {
            place = _rumours[place].NextInBucket;
        }

        return place;
    }

    /// <summary>Adds a rumour whose key is new, and returns its place.</summary>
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

    /// <summary>Doubles the number of places. Called only when all are in use, so each has a rumour, which gets a new bucket.</summary>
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
