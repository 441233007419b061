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

        await Reader(site, "first").SubscribeAsync("s");
        await stream.OnNextAsync(1);
        await site.ExpectAsync("first", 1);
        await Reader(site, "second").SubscribeAsync("s");
        await stream.OnNextAsync(2);
        await site.ExpectAsync("first", 1, 2);
        await Reader(site, "first").UnsubscribeAsync();
        await stream.OnNextAsync(3);

        await site.UntilDrainedAsync();
        Assert.Equal([1, 2], site.HandledBy("first"));
        Assert.Equal([2, 3], site.HandledBy("second"));
    }

    [Fact]
    public async Task Each_subscription_of_one_grain_gets_the_events_also_after_a_deactivation()
    {
        await using var site = await StreamSite.StartAsync();
        var (reader, stream) = (Reader(site, "s"), site.Stream(ExplicitReader.Namespace, "s"));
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
        await Reader(site, "early").SubscribeAsync("s");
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

        await Reader(site, "late").SubscribeAndPublishAsync("s", 1);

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
        await Reader(site, "even").SubscribeAsync("s", "even");
        await Reader(site, "all").SubscribeAsync("s");
        await Reader(site, "unfiltered").SubscribeAsync("s", "broken");
        await Reader(site, "sizes").SubscribeToBatchesAsync("b");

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
    public async Task Failing_consumer_goes_to_the_failure_handler_and_blocks_no_other_stream()
    {
        await using var site = await StreamSite.StartAsync(
            configure: static options => options.Queues = 1, agents: static options => options.MaxEventDeliveryTime = TimeSpan.FromSeconds(2));
        var isOtherDone = new TaskCompletionSource();
        site.OnEvent = async (consumer, number) =>
        {
            if ((consumer, number) is ("bad", 0))
            {
                await isOtherDone.Task;
                throw new InvalidOperationException("poison");
            }
        };
        await site.Implicit("bad").OnNextAsync(0);
        await site.Implicit("bad").OnNextAsync(1);

        // That is more than Orleans' own cache holds.
        await Task.WhenAll(StreamSite.Numbers(5000).Select(number => site.Implicit("good").OnNextAsync(number)));
        await site.ExpectAsync("good", StreamSite.Numbers(5000));
        isOtherDone.SetResult();

        await site.UntilDrainedAsync();
        Assert.Equal([1], site.HandledBy("bad"));
        Assert.Equal([site.Implicit("bad").StreamId], site.Failures.Distinct()); // it is tried again if the membership has changed meanwhile
    }

    [Fact]
    public async Task Slow_consumer_of_a_stream_that_Orleans_takes_for_inactive_loses_nothing()
    {
        await using var site = await StreamSite.StartAsync(
            configure: static options => options.Queues = 1, agents: static options => options.StreamInactivityPeriod = TimeSpan.FromMilliseconds(200));
        site.OnEvent = static (consumer, _) => Task.Delay(consumer == "slow" ? 50 : 0);
        await Task.WhenAll(StreamSite.Numbers(30).Select(number => site.Implicit("slow").OnNextAsync(number)));

        // The agent looks for inactive streams when it reads.
        for (var number = 0; number < 20; number++)
        {
            await site.Implicit("busy").OnNextAsync(number);
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }

        await site.UntilDrainedAsync();
        Assert.Equal(StreamSite.Numbers(30), site.HandledBy("slow").Distinct());
    }

    private static IExplicitReader Reader(StreamSite site, string key) => site.Cluster.Client.GetGrain<IExplicitReader>(key);

    [GenerateSerializer]
    internal sealed record Parcel(string Name);
}
