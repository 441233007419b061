using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>What Orleans' users expect of any persistent stream provider.</summary>
[Real]
public sealed class StreamDeliveryTests
{
    [Fact]
    public async Task Implicit_subscribers_get_each_event_once_and_in_order_also_after_a_deactivation()
    {
        await using var site = await StreamSite.StartAsync(silos: 3);
        var keys = StreamSite.Numbers(24).Select(static number => $"k{number}").ToList();

        await Task.WhenAll(keys.Select(async key =>
        {
            foreach (var number in StreamSite.Numbers(20))
            {
                await site.Implicit(key).OnNextAsync(number);
                if (number == 10)
                {
                    await site.Cluster.Client.GetGrain<IImplicitReader>(key).DeactivateAsync();
                }
            }
        }));

        await site.UntilDrainedAsync();
        Assert.All(keys, key => Assert.Equal(StreamSite.Numbers(20), site.HandledBy(key)));
    }

    [Fact]
    public async Task Explicit_subscribers_get_the_events_between_their_start_and_their_end()
    {
        await using var site = await StreamSite.StartAsync();
        var stream = site.Stream(ExplicitReader.Namespace, "s");
        await stream.OnNextAsync(0);
        await site.UntilDrainedAsync(); // although the stream has no subscriber

        await site.Reader("first").SubscribeAsync("s");
        await stream.OnNextAsync(1);
        await site.ExpectAsync("first", 1);
        await site.Reader("second").SubscribeAsync("s");
        await stream.OnNextAsync(2);
        await site.ExpectAsync("first", 1, 2);
        await site.Reader("first").UnsubscribeAsync();
        await stream.OnNextAsync(3);

        await site.UntilDrainedAsync();
        Assert.Equal([1, 2], site.HandledBy("first"));
        Assert.Equal([2, 3], site.HandledBy("second"));
    }

    [Fact]
    public async Task Each_subscription_of_one_grain_gets_the_events_also_after_a_deactivation()
    {
        await using var site = await StreamSite.StartAsync();
        var (reader, stream) = (site.Reader("s"), site.Stream(ExplicitReader.Namespace, "s"));
        await reader.SubscribeAsync("s");
        await reader.SubscribeAsync("s");
        await stream.OnNextAsync(0);
        await site.UntilDrainedAsync();

        await reader.DeactivateAsync();
        await stream.OnNextAsync(1);
        await site.UntilDrainedAsync();
        await reader.UnsubscribeAsync();
        await stream.OnNextAsync(2);
        await site.UntilDrainedAsync();

        Assert.Equal([0, 0, 1, 1, 2], site.HandledBy("s"));
    }

    [Fact]
    public async Task Client_moves_its_subscription_to_another_observer_and_ends_it()
    {
        await using var site = await StreamSite.StartAsync();
        var stream = site.Stream("plain", "s");
        var handle = await stream.SubscribeAsync((number, _) => site.HandleAsync("first", number));
        await stream.OnNextAsync(0);
        await site.UntilDrainedAsync();

        handle = await handle.ResumeAsync((number, _) => site.HandleAsync("second", number));
        await stream.OnNextAsync(1);
        await site.UntilDrainedAsync();
        await handle.UnsubscribeAsync();
        await stream.OnNextAsync(2);
        await site.UntilDrainedAsync();

        Assert.Equal([[0], [1]], [site.HandledBy("first"), site.HandledBy("second")]);
        Assert.Empty(await stream.GetAllSubscriptionHandles());
    }

    [Fact]
    public async Task Event_is_as_it_was_published_whatever_its_publisher_and_other_consumers_change()
    {
        await using var site = await StreamSite.StartAsync();
        var stream = site.Cluster.Client.GetStreamProvider(StreamSite.Provider).GetStream<List<int>>("lists", "s");
        await stream.SubscribeAsync((numbers, _) => TakeAsync(numbers));
        await stream.SubscribeAsync((numbers, _) => TakeAsync(numbers));
        List<int> published = [7];

        var publishing = stream.OnNextAsync(published);
        published[0] = 8;
        await publishing;

        await site.ExpectAsync("both", 7, 7);

        Task TakeAsync(List<int> numbers)
        {
            var number = numbers[0];
            numbers[0] = 9;
            return site.HandleAsync("both", number);
        }
    }

    [Fact]
    public async Task Subscriber_that_is_busy_after_subscribing_misses_nothing()
    {
        await using var site = await StreamSite.StartAsync();
        await site.Reader("early").SubscribeAsync("s");
        await site.Stream(ExplicitReader.Namespace, "s").OnNextAsync(0);
        await site.ExpectAsync("early", 0);
        site.OnEvent = async (consumer, _) =>
        {
            if (consumer == "published")
            {
                await site.ExpectAsync("early", 0, 1);
                await site.Implicit("other").OnNextAsync(0);
                await Awaiting.UntilAsync(async () => site.HandledBy("other") is [0] && await site.CountEntriesAsync() <= 1);
            }
        };

        await site.Reader("late").SubscribeAndPublishAsync("s", 1);

        await site.UntilDrainedAsync();
        Assert.Equal([1], site.HandledBy("late"));
    }

    [Fact]
    public async Task Client_gets_events_with_their_context_and_rising_tokens()
    {
        await using var site = await StreamSite.StartAsync();
        var stream = site.Cluster.Client.GetStreamProvider(StreamSite.Provider).GetStream<Parcel?>("parcels", "s");
        ConcurrentQueue<(Parcel? Parcel, object? User, StreamSequenceToken Token)> got = [];
        await stream.SubscribeAsync((parcel, token) =>
        {
            got.Enqueue((parcel, RequestContext.Get("user"), token!));
            return Task.CompletedTask;
        });

        RequestContext.Set("user", "eve");
        await stream.OnNextBatchAsync([new Parcel("a"), null]);
        RequestContext.Clear();
        await Task.WhenAll(stream.OnNextAsync(new Parcel("b")), stream.OnNextBatchAsync([]), stream.OnNextAsync(new Parcel("c")));

        await Awaiting.UntilAsync(() => got.Count == 4);
        Assert.Equal([("a", "eve"), (null, "eve"), ("b", null), ("c", null)], got.Select(static each => (each.Parcel?.Name, each.User)));
        Assert.All(got.Zip(got.Skip(1)), static pair => Assert.True(pair.First.Token.Older(pair.Second.Token)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Filters_and_batches_apply(int groupSize)
    {
        await using var site = await StreamSite.StartAsync(
            agents: options => options.BatchContainerBatchSize = groupSize, more: static silo => silo.AddStreamFilter<EvenFilter>(StreamSite.Provider));
        await site.Reader("even").SubscribeAsync("s", "even");
        await site.Reader("all").SubscribeAsync("s");
        await site.Reader("unfiltered").SubscribeAsync("s", "broken");
        await site.Reader("sizes").SubscribeToBatchesAsync("b");

        await Task.WhenAll(StreamSite.Numbers(21).Select(number => site.Stream(ExplicitReader.Namespace, "s").OnNextAsync(number)));
        await site.Stream(ExplicitReader.Namespace, "b").OnNextBatchAsync([1, 2, 3]);

        await site.UntilDrainedAsync();
        Assert.Equal(StreamSite.Numbers(21), site.HandledBy("all"));
        Assert.Equal(StreamSite.Numbers(21), site.HandledBy("unfiltered"));
        Assert.Equal(StreamSite.Numbers(21).Where(static number => number % 2 == 0), site.HandledBy("even"));
        Assert.Equal([3], site.HandledBy("sizes"));
    }

    [Fact]
    public async Task Tokens_are_refused_because_streams_are_not_rewindable()
    {
        await using var site = await StreamSite.StartAsync();
        var token = new EventSequenceTokenV2(1);

        Assert.False(site.Implicit("k").IsRewindable);
        await Assert.ThrowsAsync<ArgumentException>(() => site.Implicit("k").OnNextAsync(1, token));
        Assert.Equal(0, await site.CountEntriesAsync());
    }

    [Fact]
    public async Task Subscriber_gets_the_events_of_its_type_from_a_mixed_batch()
    {
        await using var site = await StreamSite.StartAsync();
        var provider = site.Cluster.Client.GetStreamProvider(StreamSite.Provider);

        await provider.GetStream<object?>(ImplicitReader.Namespace, "k").OnNextBatchAsync([1, "a remark", null, 2]);

        await site.UntilDrainedAsync();
        Assert.Equal([1, 2], site.HandledBy("k"));
    }

    [Fact]
    public async Task Start_positions_lose_no_event()
    {
        await using var site = await StreamSite.StartAsync(
            agents: static options => options.InitialSubscriptionStartPosition = StreamSubscriptionStartPosition.EarliestAvailable);
        await site.Reader("grain").SubscribeAsync("s");
        await site.Explicit("s").SubscribeAsync(new ClientObserver(site), StreamSubscriptionStartPosition.Latest);

        await site.Explicit("s").OnNextAsync(0);

        await site.UntilDrainedAsync();
        Assert.Equal([[0], [0]], [site.HandledBy("grain"), site.HandledBy("client")]);
    }

    private sealed class ClientObserver(StreamSite site) : IAsyncObserver<int>
    {
        public Task OnNextAsync(int item, StreamSequenceToken? token = null) => site.HandleAsync("client", item);

        public Task OnErrorAsync(Exception ex) => Task.CompletedTask;
    }

    [GenerateSerializer]
    internal sealed record Parcel(string Name);
}
