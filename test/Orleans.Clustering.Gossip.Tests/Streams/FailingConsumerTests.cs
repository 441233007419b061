using System.Collections.Concurrent;
using Gossip.Coordination;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Subscribers that throw, are slow, or have gone. Orleans' periods are shortened.</summary>
[Real]
public sealed class FailingConsumerTests
{
    private static readonly Action<StreamPullingAgentOptions> Impatient = static options => options.MaxEventDeliveryTime = TimeSpan.FromMilliseconds(200);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Event_waits_for_a_throwing_subscriber_which_holds_up_no_other()
    {
        await using var site = await StreamSite.StartAsync(agents: Impatient);
        var isBroken = true;
        site.OnEvent = (consumer, _) => consumer == "bad" && Volatile.Read(ref isBroken) ? throw new InvalidOperationException("poison") : Task.CompletedTask;
        await site.Reader("bad").SubscribeAsync("s");
        await site.Reader("good").SubscribeAsync("s");

        await Task.WhenAll(StreamSite.Numbers(5000).Select(number => site.Explicit("s").OnNextAsync(number)));

        await site.ExpectAsync("good", StreamSite.Numbers(5000));
        await Awaiting.UntilAsync(() => !site.Failures.IsEmpty);
        Volatile.Write(ref isBroken, false);
        await site.UntilDrainedAsync();
        Assert.Equal(StreamSite.Numbers(5000), site.HandledBy("bad"));
        Assert.Equal([site.Explicit("s").StreamId], site.Failures);
        Assert.IsType<StreamEventDeliveryFailureException>(Assert.Single(site.Errors));
        Assert.Matches("type Int32 in the stream 'events/explicit-reader/s' waits for the subscriber explicitreader/bad.*poison", TestLog.Read());
    }

    [Fact]
    public async Task Failure_handler_can_fault_an_explicit_subscription()
    {
        await using var site = await StreamSite.StartAsync(agents: Impatient);
        site.ShouldFaultSubsriptionOnError = true;
        site.OnEvent = static (_, _) => throw new InvalidOperationException("poison");
        await site.Reader("bad").SubscribeAsync("s");

        await site.Explicit("s").OnNextAsync(0);

        await site.UntilDrainedAsync();
        Assert.Equal([typeof(StreamEventDeliveryFailureException), typeof(FaultedSubscriptionException)], site.Errors.Select(static error => error.GetType()));
    }

    [Fact]
    public async Task Handler_that_outlasts_the_timeout_of_a_call_runs_once()
    {
        await using var site = await StreamSite.StartAsync();
        site.OnEvent = static (_, _) => Task.Delay(TimeSpan.FromSeconds(3));
        site.SetResponseTimeout(TimeSpan.FromSeconds(1));

        await site.Implicit("slow").OnNextBatchAsync([0]);
        await site.Implicit("slow").OnNextBatchAsync([1]);

        await site.UntilDrainedAsync();
        Assert.Equal([0, 1], site.HandledBy("slow"));
        Assert.Contains(nameof(TimeoutException), TestLog.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_whose_handler_outlasts_the_timeout_of_a_call_gets_on()
    {
        await using var site = await StreamSite.StartAsync();
        site.OnEvent = static (_, number) => Task.Delay(TimeSpan.FromSeconds(number == 0 ? 3 : 0));
        await site.Explicit("s").SubscribeAsync((number, _) => site.HandleAsync("client", number));
        site.SetResponseTimeout(TimeSpan.FromSeconds(1));

        await site.Explicit("s").OnNextAsync(0);
        await site.Explicit("s").OnNextAsync(1);

        await site.UntilDrainedAsync();
        Assert.Equal([0, 1], site.HandledBy("client").Distinct());
    }

    [Fact]
    public async Task Event_waits_for_a_grain_that_has_not_resumed_its_subscription()
    {
        await using var site = await StreamSite.StartAsync();
        await site.Reader("forgetful").SubscribeAsync("s");
        await site.Reader("forgetful").DeactivateAsync();

        await site.Explicit("s").OnNextAsync(0);

        await Awaiting.UntilAsync(() => TestLog.Read().Contains("has not resumed its subscription", StringComparison.Ordinal));
        await site.Reader("forgetful").ResumeAsync("s");
        await site.ExpectAsync("forgetful", 0);
    }

    [Fact]
    public async Task Subscriber_that_leaves_releases_its_events_and_costs_another_none()
    {
        await using var site = await StreamSite.StartAsync();
        site.OnEvent = static (consumer, _) => consumer.StartsWith("leaving", StringComparison.Ordinal) ? throw new TimeoutException() : Task.CompletedTask;

        await Task.WhenAll(StreamSite.Numbers(30).Select(async room =>
        {
            await site.Reader($"staying{room}").SubscribeAsync($"{room}");
            await site.Reader($"leaving{room}").SubscribeAsync($"{room}");
            await Task.WhenAll(site.Explicit($"{room}").OnNextAsync(1), site.Reader($"leaving{room}").UnsubscribeAsync());
        }));

        await site.UntilDrainedAsync();
        Assert.All(StreamSite.Numbers(30), room => Assert.Equal([1], site.HandledBy($"staying{room}")));
    }

    [Fact]
    public async Task Client_that_no_gateway_knows_is_unsubscribed_after_the_drop_timeout()
    {
        await using var site = await StreamSite.StartAsync(
            more: static silo => silo.Configure<SiloMessagingOptions>(static options => options.ClientDropTimeout = TimeSpan.FromSeconds(1)));
        var gone = (GrainReference)site.Cluster.Client.GetGrain(GrainId.Create("sys.client", "gone+1"));
        await site.Subscriptions.AddSubscription(StreamSite.Provider, site.Explicit("s").StreamId, gone);

        await site.Explicit("s").OnNextAsync(0);

        await site.UntilDrainedAsync();
        Assert.Empty(await site.Subscriptions.GetSubscriptions(StreamSite.Provider, site.Explicit("s").StreamId));
        Assert.Matches("(?s)waits for the subscriber sys.client/gone.*Orleans has dropped the client", TestLog.Read());
    }

    [Fact]
    public async Task Own_client_of_a_silo_is_unsubscribed_as_soon_as_that_silo_has_ended()
    {
        await using var site = await StreamSite.StartAsync(
            silos: 3, more: static silo => silo.Configure<SiloMessagingOptions>(static options => options.ClientDropTimeout = TimeSpan.FromHours(1)));
        var silo = site.Cluster.Test.Silos[2];
        var stream = site.Explicit("s").StreamId;
        await site.Cluster.Service<IClusterClient>(silo).GetStreamProvider(StreamSite.Provider).GetStream<int>(stream)
            .SubscribeAsync(static (_, _) => Task.CompletedTask);
        await site.Cluster.Test.StopSiloAsync(silo, Token);

        await site.Cluster.Service<IClusterClient>(site.Cluster.Test.Silos[0]).GetStreamProvider(StreamSite.Provider).GetStream<int>(stream).OnNextAsync(0);

        await site.UntilDrainedAsync();
        Assert.Empty(await site.Subscriptions.GetSubscriptions(StreamSite.Provider, stream));
    }

    [Fact]
    public async Task Grain_that_fails_at_a_lost_client_stays_subscribed()
    {
        await using var site = await StreamSite.StartAsync(
            more: static silo => silo.Configure<SiloMessagingOptions>(static options => options.ClientDropTimeout = TimeSpan.FromMilliseconds(100)));
        var gone = site.Cluster.Service<IGrainFactory>(site.Cluster.Test.Silos[0]).GetGrain<IEchoGrain>(GrainId.Create("sys.client", "gone+1"));
        var attempts = 0;
        site.OnEvent = (_, _) => ++attempts <= 4 ? gone.EchoAsync(1) : Task.CompletedTask;
        await site.Reader("notifier").SubscribeAsync("s");

        await site.Explicit("s").OnNextAsync(0);

        await site.ExpectAsync("notifier", 0);
        Assert.Contains(nameof(ClientNotAvailableException), TestLog.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscriber_that_resumes_with_a_token_is_told_to_pass_none_and_loses_nothing()
    {
        await using var site = await StreamSite.StartAsync();
        site.ResumeToken = new EventSequenceTokenV2(1);
        await site.SubscribeByProgramAsync("resuming", "s");

        await site.Explicit("s").OnNextAsync(0);

        await Awaiting.UntilAsync(() => TestLog.Read().Contains("pass no token", StringComparison.Ordinal));
        site.ResumeToken = null;
        await site.ExpectAsync("resuming", 0);
    }

    [Fact]
    public async Task Event_of_an_unknown_type_waits_and_the_log_names_the_type()
    {
        await using var site = await StreamSite.StartAsync();
        var serializer = site.Cluster.Service<Serialization.Serializer>(site.Cluster.Test.Silos[0]);
        var stream = site.Implicit("k").StreamId;
        var batch = Streaming.Gossip.StoredBatch.Create(serializer, stream, [new Refund()], context: null);
        "next"u8.CopyTo(batch.Events.AsSpan(batch.Events.AsSpan().IndexOf("this-refund"u8)));
        var queue = Streaming.Gossip.Partitions.KeyOf(StreamSite.Provider, Streaming.Gossip.Partitions.Of(stream));

        await site.Store.Queues.AppendAsync(new([new QueuedValue(queue, serializer.SerializeToArray(new[] { batch }))], Limit: 4096), Token);

        await Awaiting.UntilAsync(() => TestLog.Read().Contains("Attempt 2 has failed", StringComparison.Ordinal));
        Assert.Matches("type Refund in the stream 'events/implicit-reader/k' waits for the subscriber implicitreader.*has the event's type", TestLog.Read());
        Assert.Equal(1, await site.CountEntriesAsync());
    }

    [Fact]
    public async Task Deleted_entry_is_not_delivered()
    {
        await using var site = await StreamSite.StartAsync();
        ConcurrentQueue<int> attempts = [];
        site.OnEvent = (_, number) =>
        {
            attempts.Enqueue(number);
            return number == 0 ? throw new InvalidOperationException("poison") : Task.CompletedTask;
        };
        await site.Implicit("k").OnNextAsync(0);
        await site.Implicit("k").OnNextAsync(1);
        await Awaiting.UntilAsync(() => !attempts.IsEmpty);

        var entries = await site.Store.ListAsync(QueueRules.Prefix, Token);
        await site.Store.CommitAsync(changes => entries.ToList().ForEach(entry => changes.Delete(entry.Key)), Token);
        await site.Implicit("k").OnNextAsync(2);

        await site.ExpectAsync("k", 2);
    }

    [GenerateSerializer, Alias("this-refund")]
    internal sealed record Refund;
}
