using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>The undelivered batches of one stream, as a chain of places. The last place is empty, and gets the next batch.</summary>
internal sealed class StreamBacklog
{
    private Place _tail = new();

    public StreamBacklog(StreamId id)
    {
        Id = id;
        Head = _tail;
    }

    public StreamId Id { get; }

    /// <summary>The place of the oldest batch that is not released.</summary>
    public Place Head { get; private set; }

    public bool IsUnused => Head is { Next: null, Cursors: 0 };

    public void Add(EventBatch batch, Action onDelivered)
    {
        _tail.Batch = batch;
        _tail.OnDelivered = onDelivered;
        _tail.Next = new Place();
        _tail = _tail.Next;
    }

    /// <summary>Finds the place of a batch. Without a token that is the end, and for a batch that is released it is the head.</summary>
    public Place Find(StreamSequenceToken? token)
    {
        if (token is null)
        {
            return _tail;
        }

        for (var place = Head; place.Next is not null; place = place.Next)
        {
            if (token.Equals(place.Batch!.SequenceToken))
            {
                return place;
            }
        }

        return Head;
    }

    /// <summary>Releases the batches that all cursors have passed.</summary>
    public void Release()
    {
        while (Head is { Cursors: 0, Next: { } next })
        {
            Head.OnDelivered!();
            Head = next;
        }
    }

    internal sealed class Place
    {
        public EventBatch? Batch { get; set; }

        public Action? OnDelivered { get; set; }

        public Place? Next { get; set; }

        /// <summary>The number of cursors whose first undelivered batch is here.</summary>
        public int Cursors { get; set; }
    }
}
