using Gossip.Operations;
using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>Describes what waits in an engine. It runs under the engine's lock, so it takes time only for each stream, and leaves texts for later.</summary>
internal static class BacklogReport
{
    /// <summary>The most sums of a blame. An application may put an id into its namespaces.</summary>
    private const int MaxSums = 64;

    /// <summary>Lists the queues that a request names, and the streams whose subscribers are not known yet.</summary>
    public static List<WaitingQueue> List(DeliveryEngine engine, BacklogRequest request)
    {
        List<WaitingQueue> found = [];
        foreach (var stream in engine.Streams.Where(stream => IsNamed(stream.Id, request)))
        {
            foreach (var queue in stream.Queues.Values.Where(queue => queue.Batches.Count > 0 && IsNamed(queue.Subscriber, request)))
            {
                found.Add(new(stream, queue, queue.First, queue.Events, queue.Bytes, queue.Delivery?.Error));
            }

            if (request.Subscriber is null && stream.Unaddressed is [var first, ..] all)
            {
                var events = all.Sum(static batch => (long)batch.Stored.Count);
                found.Add(new(stream, Queue: null, new(first), events, all.Sum(static batch => (long)batch.Stored.Size), stream.Lookup?.Error));
            }
        }

        return found;
    }

    /// <summary>Names each stream that holds some bytes at one depth, and sums the others by namespace.</summary>
    public static BacklogHolder[] ListHolders(DeliveryEngine engine, long minBytes, Instant lateIfReadBy)
    {
        var sizes = ListUnconfirmed(engine)
            .AggregateBy(static batch => (batch.Stored.Stream, batch.Stored.Depth), default(Size), (sum, batch) => sum + SizeOf(batch))
            .ToLookup(each => each.Value.All >= minBytes);
        var streams = sizes[true].OrderByDescending(static each => each.Value.All).Take(BacklogRequest.MaxLimit)
            .Select(each => Describe(each.Key, each.Value, isSum: false));
        var sums = sizes[false].GroupBy(static each => (StreamNames.NamespaceOf(each.Key.Stream), each.Key.Depth))
            .Select(static group => (
                Largest: group.MaxBy(static each => (each.Value.Late, each.Value.All)).Key,
                Size: group.Aggregate(default(Size), static (sum, each) => sum + each.Value)))
            .OrderByDescending(static sum => sum.Size.All).Take(MaxSums)
            .Select(sum => Describe(sum.Largest, sum.Size, isSum: true));
        return [.. streams, .. sums];

        Size SizeOf(PendingBatch batch) => new(batch.Stored.Size, batch.Entry.ReadAt <= lateIfReadBy ? batch.Stored.Size : 0);

        BacklogHolder Describe((StreamId Stream, int Depth) holder, Size size, bool isSum)
        {
            var (name, key) = StreamNames.Of(holder.Stream);
            var furthest = engine.FindStream(holder.Stream)?.Queues.Values.MaxBy(static queue => queue.Bytes);
            return new(name, key, furthest?.Subscriber.ToString(), holder.Depth, size.All, isSum) { LateBytes = size.Late };
        }
    }

    public static IEnumerable<PendingBatch> ListUnconfirmed(DeliveryEngine engine) =>
        engine.Entries.SelectMany(static entry => entry.Batches).Where(static batch => batch.Unconfirmed > 0);

    private static bool IsNamed(StreamId stream, BacklogRequest request) =>
        (request.Namespace is null || request.Namespace == StreamNames.NamespaceOf(stream))
        && (request.Stream is null || request.Stream == stream.GetKeyAsString());

    private static bool IsNamed(Subscriber subscriber, BacklogRequest request) => request.Subscriber is null || request.Subscriber == subscriber.ToString();

    private readonly record struct Size(long All, long Late)
    {
        public static Size operator +(Size first, Size second) => new(first.All + second.All, first.Late + second.Late);
    }
}

/// <summary>What has waited at one moment for a subscriber of a stream, or without a <paramref name="Queue"/> for the list of its subscribers.</summary>
internal sealed record WaitingQueue(StreamState Stream, SubscriberQueue? Queue, UndeliveredBatch First, long Events, long Bytes, Exception? Error)
{
    /// <summary>Enough for the cause. A reply has up to 2000 of them.</summary>
    private const int MaxErrorLength = 400;

    public DateTimeOffset Since => First.Batch.Entry.PublishedAt;

    public BacklogSum ToSum(string provider) => new(provider, StreamNames.NamespaceOf(Stream.Id), Subscriptions: 1, Events, Bytes, Since);

    public BacklogRow ToRow(string provider)
    {
        var (name, key) = StreamNames.Of(Stream.Id);
        var error = Error is null ? null : UntrustedText.Clean(StreamLog.Describe(Error), MaxErrorLength);
        return new(provider, name, key, Queue?.Subscriber.ToString(), Events, Bytes, Since, First.First, error);
    }
}
