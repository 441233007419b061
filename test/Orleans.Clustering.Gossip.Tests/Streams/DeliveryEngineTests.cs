using Gossip.Primitives;
using Orleans.Streaming.Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>The pauses and bounds of the engine. <see cref="DeliverySimulationTests"/> has its promise.</summary>
public sealed class DeliveryEngineTests : IDeliveryOutput
{
    private static readonly Subscriber Healthy = Subscriber.OfClass(GrainType.Create("healthy"));
    private static readonly Subscriber Sick = Subscriber.OfClass(GrainType.Create("sick"));

    private readonly DeliveryEngine _engine;
    private readonly Queue<SubscriberLookup> _lookups = [];
    private readonly List<Delivery> _deliveries = [];
    private readonly List<string> _removed = [];
    private Func<StreamId, Subscriber[]> _subscribers = static _ => [];
    private Instant _now = Instant.Zero;
    private long _version;
    private int _unsubscribed;

    public DeliveryEngineTests() => _engine = new(new DeliveryLimits(), this);

    [Fact]
    public void Failed_delivery_is_repeated_with_a_growing_pause_of_at_most_10_s()
    {
        _subscribers = static _ => [Sick];
        Publish("a");
        List<double> pauses = [];

        for (var attempt = 0; attempt < 2000; attempt++)
        {
            _engine.OnFailed(_now, Assert.Single(TakeDeliveries()), new TimeoutException());
            pauses.Add((_engine.NextDue - _now).TotalSeconds);
            Tick();
        }

        Assert.Equal(pauses.Order(), pauses);
        Assert.Equal((0.1, 9), (pauses[0], pauses[^1]));
        Assert.Empty(_removed);
    }

    [Fact]
    public void Hanging_class_leaves_half_of_the_calls_to_the_others()
    {
        _subscribers = static stream => [stream.GetKeyAsString() == "healthy" ? Healthy : Sick];
        Publish([.. Enumerable.Range(0, 20_000).Select(static key => $"{key}")]);
        Assert.Equal(new DeliveryLimits().Calls / 2, TakeDeliveries().Count);

        Publish("healthy");

        Assert.Equal(Healthy, Assert.Single(TakeDeliveries()).Queue.Subscriber);
    }

    [Fact]
    public void Failing_grains_leave_calls_to_the_healthy_grains_of_their_class()
    {
        _subscribers = static _ => [Sick];
        Publish([.. Enumerable.Range(0, 10_000).Select(static key => $"{key}")]);
        while (TakeDeliveries() is [_, ..] started)
        {
            started.ForEach(delivery => _engine.OnFailed(_now, delivery, new TimeoutException()));
        }

        Tick();
        Assert.NotEmpty(TakeDeliveries());
        Publish("new");

        Assert.Equal("new", Assert.Single(TakeDeliveries()).Stream.Id.GetKeyAsString());
    }

    [Fact]
    public void One_grain_with_many_streams_gets_few_calls_at_a_time()
    {
        _subscribers = static _ => [new(Guid.AllBitsSet, GrainId.Create("viewer", "1"))];

        Publish([.. Enumerable.Range(0, 1000).Select(static key => $"{key}")]);

        Assert.Equal(new DeliveryLimits().CallsPerGrain, TakeDeliveries().Count);
    }

    [Fact]
    public void Events_without_subscribers_are_counted_and_removed_and_leave_nothing()
    {
        Publish("a", "b");

        Assert.Equal((2, 2), (_unsubscribed, _removed.Count));
        Assert.Empty(_engine.Streams);
        Assert.Empty(_engine.Entries);
    }

    [Fact]
    public void Entry_that_stays_is_copied_with_what_still_waits_and_removed_when_the_copy_is_read()
    {
        _subscribers = static stream => stream.GetKeyAsString() == "shared" ? [Healthy, Sick] : [Healthy];
        Publish("healthy", "shared");
        TakeDeliveries().FindAll(static delivery => delivery.Queue.Subscriber == Healthy).ForEach(delivery => _engine.OnDelivered(_now, delivery));

        Assert.Empty(_engine.BeginCopies(_now, partition: 0, CompactionRule.Usual));
        var copy = Assert.Single(_engine.BeginCopies(_now + CompactionRule.Usual.After, partition: 0, CompactionRule.Usual));

        Assert.Equal([new WaitingSubscriber("sick", Skipped: 0)], Assert.Single(copy.Batches).Waiting!);
        Assert.Equal(["1"], _removed);
        _engine.Add(_now, [new PendingEntry(partition: 0, new("copy", Version: 4), copy.Entry.Place, copy.Batches)]);
        Assert.Equal(["1", "2"], _removed);
        Assert.Empty(TakeDeliveries());
    }

    [Fact]
    public void Names_of_a_large_audience_do_not_fill_the_backlog()
    {
        Subscriber[] audience =
            [.. Enumerable.Range(1, 1000).Select(static number => new Subscriber(new(number, 0, 0, new byte[8]), GrainId.Create("viewer", "1")))];
        _subscribers = stream => stream.GetKeyAsString() == "news" ? audience : [Sick];
        Publish([.. Enumerable.Repeat("news", 100), "other"]);
        Assert.Empty(_engine.BeginCopies(_now + CompactionRule.Usual.After, partition: 0, CompactionRule.Usual)); // so far, they are only slow
        TakeDeliveries().ForEach(delivery => _engine.OnFailed(_now, delivery, new TimeoutException()));

        var copies = _engine.BeginCopies(_now + CompactionRule.Usual.After, partition: 0, CompactionRule.Usual);

        Assert.Equal([.. Enumerable.Repeat(1000, 8), 1], copies.Select(static copy => copy.Batches[0].Waiting!.Length));
    }

    void IDeliveryOutput.Start(RetriedCall call)
    {
        if (call is SubscriberLookup lookup)
        {
            _lookups.Enqueue(lookup);
        }
        else
        {
            _deliveries.Add((Delivery)call);
        }
    }

    void IDeliveryOutput.Remove(string key) => _removed.Add(key);

    void IDeliveryOutput.Count(EventOutcome outcome, StreamId stream, int events) => _unsubscribed += outcome == EventOutcome.Unsubscribed ? events : 0;

    private void Publish(params string[] streams)
    {
        _engine.Add(_now, streams.Select(key => new PendingEntry(
            partition: 0, new($"{++_version}", _version), place: _version, [new(StreamId.Create("n", key), Count: 1, [], Context: null)])));
        AnswerLookups();
    }

    private void Tick()
    {
        _now = _engine.NextDue;
        _engine.Tick(_now);
        AnswerLookups();
    }

    private void AnswerLookups()
    {
        while (_lookups.TryDequeue(out var lookup))
        {
            _engine.OnFound(_now, lookup, _subscribers(lookup.Stream.Id).ToHashSet());
        }
    }

    private List<Delivery> TakeDeliveries()
    {
        List<Delivery> started = [.. _deliveries];
        _deliveries.Clear();
        return started;
    }
}
