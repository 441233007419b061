using Gossip;
using Gossip.Coordination;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streaming.Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>A stuck subscriber costs only its own streams, and a program can find and remove what waits for it.</summary>
[Real]
public sealed class StuckStreamTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Events_of_a_stuck_subscriber_are_stored_apart_and_a_new_reader_repeats_none_for_the_others()
    {
        await using var site = await StreamSite.StartAsync();
        site.Break("bad");
        await site.Reader("bad").SubscribeAsync("s");
        await site.Reader("good").SubscribeAsync("s");

        await Task.WhenAll(StreamSite.Numbers(100).SelectMany(number => new[] { site.Explicit("s").OnNextAsync(number), Publish(number) }));
        await site.ExpectAsync("good", StreamSite.Numbers(100));
        await Awaiting.UntilAsync(async () => await ReadStoredAsync(site) is { Count: 100 } stored && stored.TrueForAll(static batch => batch.Waiting is [_]));
        await RestartReadersAsync(site);
        site.Mend();

        await site.UntilDrainedAsync();
        Assert.Equal(StreamSite.Numbers(100), site.HandledBy("good"));
        Assert.Equal(StreamSite.Numbers(100), site.HandledBy("bad"));

        Task Publish(int number) => site.Implicit($"other{number}").OnNextAsync(number);
    }

    [Fact]
    public async Task Stuck_stream_refuses_only_its_own_publishers()
    {
        await using var site = await StreamSite.StartAsync(configure: static options => options.MaxBacklogSize = 1024 * 1024);
        site.Break("bad");

        var (accepted, refusal) = await FillAsync(number => site.Implicit("bad").OnNextBatchAsync(Enumerable.Range(number * 1000, 1000)));

        Assert.Contains("'events/implicit-reader/bad' waits for the subscriber implicitreader", refusal.Message, StringComparison.Ordinal);
        foreach (var number in StreamSite.Numbers(300))
        {
            await site.Implicit($"good{number % 3}").OnNextAsync(number);
        }

        await site.Implicit("large").OnNextBatchAsync(StreamSite.Numbers(10_000)); // while that is on its way, its stream holds much
        await site.Implicit("large").OnNextBatchAsync(StreamSite.Numbers(10_000));
        await Assert.ThrowsAsync<CoordinationLimitException>(() => site.Implicit("bad").OnNextBatchAsync(StreamSite.Numbers(100)));
        site.Mend();
        await site.ExpectAsync("bad", StreamSite.Numbers(accepted * 1000));
    }

    [Fact]
    public async Task Failing_class_with_ever_new_streams_refuses_only_its_namespace()
    {
        await using var site = await StreamSite.StartAsync(configure: static options => options.MaxBacklogSize = 1024 * 1024);
        site.Break("bad");
        await site.Reader("good").SubscribeAsync("s");

        var (_, refusal) = await FillAsync(number => site.Implicit($"bad{number}").OnNextBatchAsync(StreamSite.Numbers(1000)));

        Assert.Matches(@"namespace 'implicit-reader' .* 'events/implicit-reader/bad\d+' waits for the subscriber implicitreader", refusal.Message);
        foreach (var number in StreamSite.Numbers(300))
        {
            await site.Explicit("s").OnNextAsync(number);
        }

        await site.ExpectAsync("good", StreamSite.Numbers(300));
    }

    [Fact]
    public async Task Skip_removes_one_event_of_one_subscriber_for_good()
    {
        await using var site = await StreamSite.StartAsync();
        site.Break("bad");
        await site.Reader("bad1").SubscribeAsync("s");
        await site.Reader("bad2").SubscribeAsync("s");
        await site.Explicit("s").OnNextBatchAsync([0, 1]);
        await site.Explicit("s").OnNextAsync(2);
        await Awaiting.UntilAsync(async () => await site.Backlog.ListAsync(null, Token) is [{ Events: 3, Error: not null }, { Events: 3 }]);
        var waiting = Assert.Single(await site.Backlog.ListAsync(new() { Subscriber = "explicitreader/bad1" }, Token));

        Assert.True(await site.Backlog.SkipAsync(waiting, Token));
        Assert.False(await site.Backlog.SkipAsync(waiting, Token));

        await RestartReadersAsync(site);
        site.Mend();
        await site.UntilDrainedAsync();
        Assert.Equal(("events", "explicit-reader", "s"), (waiting.Provider, waiting.Namespace, waiting.Stream));
        Assert.Equal([1, 2], site.HandledBy("bad1"));
        Assert.Equal([0, 1, 2], site.HandledBy("bad2"));
    }

    [Fact]
    public async Task Discard_removes_the_events_of_a_subscriber_a_stream_or_a_namespace_and_is_counted_and_logged()
    {
        await using var site = await StreamSite.StartAsync();
        using var counts = new EventCounts(site.Node);
        site.Break("bad");
        await site.Reader("bad").SubscribeAsync("s");
        await site.Explicit("s").OnNextBatchAsync([0, 1]);
        await Task.WhenAll(StreamSite.Numbers(4).Select(number => site.Implicit($"bad{number}").OnNextAsync(number)));
        await Awaiting.UntilAsync(async () => (await site.Backlog.ListAsync(null, Token)).Count(static each => each.Error is not null) == 5);
        Assert.InRange(counts.Read("backlog.size", ImplicitReader.Namespace), 4, 4096);
        Assert.InRange(counts.Read("failed", ImplicitReader.Namespace), 4, long.MaxValue);

        await Assert.ThrowsAsync<ArgumentException>(() => site.Backlog.DiscardAsync(new(), Token));
        Assert.Equal(2, await site.Backlog.DiscardAsync(new() { Subscriber = "explicitreader/bad" }, Token));
        Assert.Equal(1, await site.Backlog.DiscardAsync(new() { Namespace = ImplicitReader.Namespace, Stream = "bad0" }, Token));
        Assert.Equal(3, await site.Backlog.DiscardAsync(new() { Namespace = ImplicitReader.Namespace }, Token));

        Assert.Equal(0, await site.CountEntriesAsync());
        Assert.Equal((6, 0), (counts.Read("discarded"), counts.Read("backlog.size")));
        Assert.Matches(@"has removed waiting events \(2\) .* explicitreader/bad", TestLog.Read());
        site.Mend();
        await site.Explicit("s").OnNextAsync(2);
        await site.ExpectAsync("bad", 2);
    }

    [Fact]
    public async Task Labels_of_the_metrics_are_bounded()
    {
        await using var site = await StreamSite.StartAsync();
        using var counts = new EventCounts(site.Node);

        await Task.WhenAll(StreamSite.Numbers(150).Select(number => site.Stream($"tenant{number}", "k").OnNextAsync(number)));

        await Awaiting.UntilAsync(() => counts.Read("unsubscribed") == 150);
        Assert.InRange(counts.Read("unsubscribed", ProviderMetrics.Others), 45, 50);
    }

    [Fact]
    public void Stored_copy_never_changes()
    {
        const string Stored = "20000321E82040156F726465727334373131010D61697F0705E00109411520000509031D080321E0C1010101410B496E743332C101C101010D21000321E8400F"
            + "696E766F6963650105E0E0E0E00101000000000000E80300000000000047514331";
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer>();
        var batch = StoredBatch.Create(serializer, StreamId.Create("orders", "4711"), [7, 8], context: null) with { Index = 3, Waiting = [new("invoice", 1)] };

        var written = new RequeuedEntry(Place: 257, QueuedAt: 1000, serializer.SerializeToArray<StoredBatch[]>([batch])).Encode();

        Assert.Equal(Stored, Convert.ToHexString(written));
        var copy = RequeuedEntry.Of(new StoredEntry("key", Kind: default, Convert.FromHexString(Stored), Version: 300));
        var read = Assert.Single(serializer.Deserialize<StoredBatch[]>(copy.Value.Span)!);
        Assert.Equal((257, 1000, 3, new WaitingSubscriber("invoice", 1)), (copy.Place, copy.QueuedAt, read.Index, Assert.Single(read.Waiting!)));
        Assert.Equal([7, 8], read.ReadEvents(serializer));
    }

    private static async Task<(int Accepted, CoordinationLimitException Refusal)> FillAsync(Func<int, Task> publish)
    {
        var accepted = 0;
        var refusal = await Assert.ThrowsAsync<CoordinationLimitException>(async () =>
        {
            for (; accepted < 2000; accepted++)
            {
                await publish(accepted);
            }
        });
        return (accepted, refusal);
    }

    private static async Task<List<StoredBatch>> ReadStoredAsync(StreamSite site)
    {
        var serializer = site.Cluster.Service<Serializer>(site.Cluster.Test.Silos[0]);
        var entries = await site.Store.ListAsync(QueueRules.Prefix, Token);
        var copies = entries.Select(static entry => RequeuedEntry.Of(new(entry.Key, Kind: default, entry.Value.ReadBytes(), entry.Version)));
        return [.. copies.SelectMany(copy => serializer.Deserialize<StoredBatch[]>(copy.Value.Span)!)];
    }

    /// <summary>The new readers know only what the store has, as after a crash.</summary>
    private static async Task RestartReadersAsync(StreamSite site)
    {
        await SendAsync(PersistentStreamProviderCommand.StopAgents);
        await Awaiting.UntilAsync(async () => await site.Backlog.ListAsync(null, Token) is []);
        await SendAsync(PersistentStreamProviderCommand.StartAgents);

        Task SendAsync(PersistentStreamProviderCommand command) => site.Cluster.Client.GetGrain<IManagementGrain>(0)
            .SendControlCommandToProvider<PersistentStreamProvider>(StreamSite.Provider, (int)command, null, Token);
    }
}
