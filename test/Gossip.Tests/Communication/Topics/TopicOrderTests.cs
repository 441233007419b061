using System.Collections.Concurrent;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>The order and the concurrency of subscriptions. The clock stands still, so nothing times out.</summary>
[Virtual]
public class TopicOrderTests
{
    private const int Count = 500;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>These are the first publications of both nodes, which wait for the subscriptions of the others.</summary>
    [Fact]
    public async Task Inboxes_and_ordered_subscriptions_keep_the_order_of_each_publisher()
    {
        var (a, b, handled) = (_cluster.Add([]), _cluster.Add([], new MessagingOptions { HandlerQueue = 2 * Count }), new ConcurrentQueue<MessageContext>());
        _cluster.Add([]);
        var inbox = await _cluster.Run(b.Topics.OpenInboxAsync("t.*", new SubscribeOptions { InboxCapacity = 2 * Count }, Token));
        await _cluster.Run(b.Topics.SubscribeAsync("t.>", static (_, _) => default, cancellationToken: Token));
        await _cluster.Run(b.Topics.SubscribeAsync(
            "t.>",
            async (context, _) =>
            {
                await Task.Yield();
                handled.Enqueue(context);
            },
            new SubscribeOptions { Ordering = MessageOrdering.BySender, QueueGroup = "g" },
            Token));

        await PublishAsync(a, Count);
        await PublishAsync(b, Count);

        foreach (var arrived in new[] { await inbox.Take(2 * Count).ToArrayAsync(Token), [.. handled] })
        {
            Assert.Equal([.. Enumerable.Range(0, Count), .. Enumerable.Range(0, Count)], arrived.Select(static context => context.Read<int>()));
        }
    }

    [Fact]
    public async Task Client_gets_publications_in_order_and_handles_several_at_a_time()
    {
        var (member, client) = (_cluster.Add([]), _cluster.Add([]));
        (client.IsClient, member.Client) = (true, client.Self);
        _cluster.Publish();
        var inbox = await _cluster.Run(client.Topics.OpenInboxAsync("t.*", new SubscribeOptions { InboxCapacity = Count }, Token));
        var (running, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await _cluster.Run(client.Topics.SubscribeAsync(
            "t.1",
            (_, _) => new(Interlocked.Increment(ref running) == 10 && all.TrySetResult() ? Task.CompletedTask : all.Task),
            cancellationToken: Token));

        await PublishAsync(member, Count);

        Assert.Equal(Enumerable.Range(0, Count), await inbox.Take(Count).Select(static context => context.Read<int>()).ToArrayAsync(Token));
    }

    [Theory]
    [InlineData(1, null, 1)]
    [InlineData(256, 1, 3)]
    public async Task Concurrency_limits_cover_own_publications_and_all_subscriptions(int ofNode, int? ofSubscription, int expected)
    {
        var (a, b) = (_cluster.Add([]), _cluster.Add([], new MessagingOptions { HandlerConcurrency = ofNode }));
        var (running, release) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var handler = b.Messages.Handle(MessagingCluster.Type, HangAsync);
        await _cluster.Run(b.Topics.SubscribeAsync("t.*", HangAsync, new SubscribeOptions { MaxConcurrency = ofSubscription }, Token));
        await _cluster.Run(b.Topics.SubscribeAsync("t.>", HangAsync, new SubscribeOptions { MaxConcurrency = ofSubscription }, Token));
        await _cluster.Run(b.Topics.PublishAsync("other", 0, cancellationToken: Token).AsTask());

        Task[] calls =
        [
            a.Messages.SendAsync(Target.Node(b.Id), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token).AsTask(),
            .. new[] { a, b, a, b }.Select(static node => node.Topics.PublishAsync("t.0", 0, cancellationToken: Token).AsTask()),
        ];
        await _cluster.RunUntil(() => b.Messages.Service.Counters.Received.Value == 3 && Volatile.Read(ref running) >= expected);

        Assert.Equal(expected, b.Messages.Service.RunningHandlers);
        release.SetResult();
        await _cluster.Run(Task.WhenAll(calls));
        Assert.Equal(9, running);

        ValueTask HangAsync(MessageContext context, CancellationToken token)
        {
            Interlocked.Increment(ref running);
            return new(release.Task);
        }
    }

    /// <summary>The publisher's window counts a publication once, so the subscriber's queue must not count it for each subscription.</summary>
    [Fact]
    public async Task Publisher_is_slowed_down_and_not_refused_by_several_subscriptions()
    {
        var (a, b, handled) = (_cluster.Add([]), _cluster.Add([]), 0);
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var i = 0; i < 3; i++)
        {
            await _cluster.Run(b.Topics.SubscribeAsync(
                "t.*",
                async (_, _) =>
                {
                    await release.Task;
                    Interlocked.Increment(ref handled);
                },
                new SubscribeOptions { Ordering = MessageOrdering.BySender },
                Token));
        }

        var publishing = StartPublishing(a, 3000);
        await _cluster.RunUntil(() => b.Messages.Service.Counters.Received.Value == 1024);
        release.SetResult();

        Assert.All(await _cluster.Run(publishing), static result => Assert.True(result.Succeeded, result.ToString()));
        Assert.Equal(9000, handled);
        await _cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        Assert.Equal(0, b.Messages.Service.WaitingMessages);
    }

    [Fact]
    public async Task Hanging_subscription_beside_another_does_not_block_other_topics()
    {
        var (a, b) = (_cluster.Add([]), _cluster.Add([], new MessagingOptions { HandlerQueue = 14 }));
        await _cluster.Run(
            b.Topics.SubscribeAsync("t.*", static (_, _) => new(new TaskCompletionSource().Task), new SubscribeOptions { MaxConcurrency = 1 }, Token));
        await _cluster.Run(b.Topics.SubscribeAsync(">", static (_, _) => default, cancellationToken: Token));
        for (var count = 1; b.Messages.Service.Counters.Refused.Value == 0; count++)
        {
            _ = StartPublishing(a, 1);
            await _cluster.RunUntil(
                () => b.Messages.Service.Counters.Received.Value == count && b.Messages.Service.RunningHandlers == 1 && !b.Messages.Service.IsBusy);
        }

        var result = await _cluster.Run(a.Topics.PublishAsync("other", 0, cancellationToken: Token).AsTask());

        Assert.Equal(SendOutcome.Handled, result.Targets.Single().Outcome);
    }

    [Fact]
    public async Task Own_publication_keeps_its_bytes_when_the_publisher_reuses_them()
    {
        var (node, bytes) = (_cluster.Add([]), new byte[] { 1 });
        var inbox = await _cluster.Run(node.Topics.OpenInboxAsync("t", cancellationToken: Token));
        await _cluster.Run(node.Topics.PublishAsync("t", MessagingCluster.Type, MessagePayload.FromBytes(bytes), cancellationToken: Token).AsTask());
        bytes[0] = 2;

        Assert.Equal([1], (await inbox.FirstAsync(Token)).ReadBytes().ToArray());
    }

    [Fact]
    public async Task Bad_options_are_refused()
    {
        var topics = _cluster.Add([]).Topics;
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => topics.SubscribeAsync("t", static (_, _) => default, new SubscribeOptions { MaxConcurrency = 0 }, Token));
        await Assert.ThrowsAsync<ArgumentNullException>(
            () => topics.SubscribeAsync("t", static (_, _) => default, new SubscribeOptions { Ordering = null! }, Token));
        Assert.Equal(0, topics.SubscriptionCount);
    }

    private static Task<PublishResult[]> StartPublishing(TestNode node, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(i => node.Topics.PublishAsync($"t.{i % 2}", i, cancellationToken: Token).AsTask()));

    private async Task PublishAsync(TestNode node, int count) =>
        Assert.All(
            await _cluster.Run(StartPublishing(node, count)),
            static result => Assert.True(result is { Succeeded: true, IsEmpty: false }, result.ToString()));
}
