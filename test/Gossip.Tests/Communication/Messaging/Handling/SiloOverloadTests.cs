using System.Collections.Concurrent;
using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>
/// Tests what the world's scenario of overload does not play: the refusals that stay, and the places where a message waits outside a handler's queue.
/// </summary>
[Virtual]
public sealed class SiloOverloadTests
{
    private const int Type = MessagingCluster.Type;
    private const int Room = MessageLimits.DefaultQueue + MessageLimits.DefaultConcurrency;
    private const int Many = Room + 100;

    private readonly MessagingCluster _cluster = new() { HasOrleans = true };
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("defaults", false)]
    [InlineData("more bytes", false)]
    [InlineData("queue of the target", true)]
    [InlineData("limit of the senders", true)]
    [InlineData("senders without Orleans", true)]
    [InlineData("WhenFull", true)]
    public async Task Full_queue_refuses_only_where_a_program_may_rely_on_it(string setting, bool refuses)
    {
        var target = AddSilo(setting switch
        {
            "queue of the target" => new() { HandlerQueue = MessageLimits.DefaultQueue },
            "more bytes" => new() { HandlerBytes = 1L << 30 },
            _ => null,
        });
        _cluster.HasOrleans = setting != "senders without Orleans";
        var limits = setting == "limit of the senders" ? new MessagingOptions { MaxPending = 5000 } : null;
        TestNode[] senders = [AddSilo(limits), AddSilo(limits)];
        var options = new SendOptions { WhenFull = setting == "WhenFull" ? QueueFullMode.Fail : QueueFullMode.Wait };
        Hang(target);

        var results = await ReleaseAsync(Begin(Many, i => SendAsync(senders[i % 2], target, options)));

        Assert.Equal(refuses, results.Any(static result => !result.Succeeded));
        Assert.All(results, static result => Assert.True(result.Succeeded || result.Reason.IsBeforeHandling(), result.Error));
    }

    [Fact]
    public async Task Only_sender_with_WhenFull_is_not_refused_below_MaxPending()
    {
        var (sender, target) = (AddSilo(), AddSilo());
        Hang(target);

        var results = await ReleaseAsync(Begin(Many, _ => SendAsync(sender, target, new() { WhenFull = QueueFullMode.Fail })));

        Assert.All(results, static result => Assert.True(result.Succeeded, result.Error));
    }

    [Theory]
    [InlineData(QueueFullMode.Fail, 0, Refusal.TooManyPending)]
    [InlineData(QueueFullMode.DropOldest, MessageLimits.DefaultQueue, Refusal.Dropped)]
    public async Task WhenFull_applies_at_MaxPending_to_the_slow_silo_only(QueueFullMode whenFull, int queued, string reason)
    {
        var (sender, silent, healthy) = (AddSilo(new() { MaxPendingBytes = 1 << 30 }), AddSilo(), AddSilo());
        var options = new SendOptions { WhenFull = whenFull };
        healthy.Messages.Handle(Type, static (_, _) => default);
        Silence(silent);

        var calls = Begin(MessageLimits.DefaultPending + queued + 1, _ => SendAsync(sender, silent, options));

        Assert.Equal(reason, (await calls[MessageLimits.DefaultPending].WaitAsync(Token)).Error);
        _ = Assert.Single(calls, static call => call.IsCompleted);
        Assert.True((await _cluster.Run(SendAsync(sender, healthy, options))).Succeeded);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_to_any_silo_moves_on_from_a_full_one_and_waits_at_the_last(bool hasHeaders)
    {
        var (sender, full, other) = (AddSilo(), AddSilo(), AddSilo());
        var options = new RequestOptions { Headers = hasHeaders ? new Dictionary<string, string> { ["a"] = "b" } : null };
        var inTurn = Target.RoundRobin(Target.All);
        Hang(full);
        var filling = Begin(Many, _ => sender.Messages.RequestAsync(full.Id, Type, default, options, Token));
        await _cluster.RunUntil(() => full.Messages.Service.WaitingMessages == Many - MessageLimits.DefaultConcurrency);

        using (other.Messages.HandleRequest(Type, static (_, _) => new(MessagePayload.FromText("other"))))
        {
            var replies = await _cluster.Run(Task.WhenAll(Begin(4, _ => sender.Messages.RequestAsync(inTurn, Type, default, options, Token))));
            Assert.All(replies, static reply => Assert.Equal("other", reply.ReadText()));
        }

        Hang(other);
        await ReleaseAsync([.. filling, .. Begin(2 * Many, _ => sender.Messages.RequestAsync(inTurn, Type, default, options, Token))]);
    }

    [Theory]
    [InlineData(1 << 20, Delivery.Reliable)]
    [InlineData(5 << 20, Delivery.Reliable)]
    [InlineData(1 << 20, Delivery.BestEffort)]
    public async Task Large_messages_to_a_silent_silo_are_bounded_and_give_their_memory_back(int size, Delivery delivery)
    {
        const int Bound = 40 << 20;
        var (sender, silent) = (AddSilo(new() { MaxPendingBytes = Bound }), AddSilo());
        var payload = MessagePayload.FromBytes(new byte[size]);
        _cluster.Network.Faults = new Faults { Full = 1 };

        var calls = Begin(50, _ => SendAsync(sender, silent, new() { Delivery = delivery }, payload));

        Assert.InRange(calls.Count(static call => !call.IsCompleted), 2, Bound / size);
        Assert.Matches($"silo {silent.Id} .*MaxPendingBytes", (await calls[^1]).Error);
        await _cluster.Run(Task.WhenAll(calls));
        Assert.Equal(0, sender.Messages.Service.PendingBytes);
    }

    [Fact]
    public async Task Messages_behind_a_full_lane_keep_their_order()
    {
        var (sender, target, handled) = (AddSilo(), AddSilo(), new ConcurrentQueue<int>());
        int[] sizes = [.. Enumerable.Range(0, 20).Select(static i => i % 2 == 0 ? (3 << 20) + i : i)];
        target.Messages.Handle(Type, (context, _) => Note(handled, context.Size), new() { Ordering = MessageOrdering.BySender });

        await _cluster.Run(Task.WhenAll(sizes.Select(size => SendAsync(sender, target, payload: MessagePayload.FromBytes(new byte[size])))));

        Assert.Equal(sizes, handled);
    }

    [Fact]
    public async Task Burst_of_large_replies_arrives()
    {
        var (sender, target) = (AddSilo(), AddSilo(new() { MaxPendingBytes = 256 << 20 }));
        var reply = MessagePayload.FromBytes(new byte[4_000_000]);
        target.Messages.HandleRequest(Type, (_, _) => new(reply));
        _cluster.Network.Cut = (from, _, _) => from == target;
        var calls = Begin(20, _ => sender.Messages.RequestAsync(target.Id, Type, default, cancellationToken: Token));
        await PassAsync(0.1);

        _cluster.Network.Cut = static (_, _, _) => false;

        Assert.All(await _cluster.Run(Task.WhenAll(calls)), got => Assert.Equal(reply.Size, got.Size));
    }

    [Fact]
    public async Task Replies_to_many_slow_nodes_are_bounded_together_and_a_quick_node_still_gets_its_own()
    {
        const int Size = 4_000_000;
        const int Bound = 80 << 20;
        var (target, quick) = (AddSilo(new() { MaxPendingBytes = Bound }), AddSilo());
        TestNode[] slow = [AddSilo(), AddSilo(), AddSilo()];
        var reply = MessagePayload.FromBytes(new byte[Size]);
        target.Messages.HandleRequest(Type, (_, _) => new(reply));
        _cluster.Network.Cut = (from, to, _) => from == target && to != quick.LocalEndpoint;
        var calls = Begin(45, i => slow[i % slow.Length].Messages.RequestAsync(target.Id, Type, default, cancellationToken: Token));
        await PassAsync(0.1);

        Assert.Equal(Size, (await _cluster.Run(quick.Messages.RequestAsync(target.Id, Type, default, cancellationToken: Token))).Size);
        _cluster.Network.Cut = static (_, _, _) => false;
        await _cluster.RunUntil(() => calls.All(static call => call.IsCompleted));

        Assert.InRange(calls.Count(static call => call.IsCompletedSuccessfully), Bound / Size * 3 / 4, (Bound / Size) + slow.Length);
        Assert.All(calls.Where(static call => call.IsFaulted), static call => Assert.IsType<RequestTimeoutException>(call.Exception!.InnerException));
        await _cluster.Run(Task.WhenAll(Begin(15, _ => quick.Messages.RequestAsync(target.Id, Type, default, cancellationToken: Token))));
    }

    [Fact]
    public async Task Large_reply_to_a_stopping_silo_is_no_refusal()
    {
        var (sender, target) = (AddSilo(), AddSilo());
        target.Messages.HandleRequest(Type, async (_, _) =>
        {
            await _release.Task;
            return MessagePayload.FromBytes(new byte[5 << 20]);
        });
        var call = sender.Messages.RequestAsync(target.Id, Type, default, cancellationToken: Token);
        await PassAsync(0.1);
        var stopping = sender.Messages.Service.DrainAsync(Token);

        var error = await Assert.ThrowsAsync<RemoteHandlerException>(() => ReleaseAsync([call]));

        Assert.Contains("the request was handled", error.Message, StringComparison.Ordinal);
        await _cluster.Run(stopping);
    }

    [Fact]
    public async Task Overloaded_subscription_takes_no_publication_from_a_quick_one()
    {
        var (publisher, subscriber) = (_cluster.Add([]), _cluster.Add([]));
        var quick = 0;
        await _cluster.Run(subscriber.Topics.SubscribeAsync(
            "t", (_, token) => new(Task.Delay(TimeSpan.FromSeconds(0.5), _cluster.Clock, token)), new() { MaxConcurrency = 1 }, Token));
        await _cluster.Run(subscriber.Topics.SubscribeAsync("t", (_, _) => new(Task.FromResult(quick++)), cancellationToken: Token));
        List<Task<PublishResult>> publications = [];

        for (var i = 0; i < 120; i++)
        {
            publications.Add(publisher.Topics.PublishAsync("t", i, Token).AsTask());
            await PassAsync(0.1);
        }

        var results = await _cluster.Run(Task.WhenAll(publications));
        Assert.Equal(publications.Count, quick);
        Assert.Contains(results, static result =>
            result.Targets[0] is { Outcome: SendOutcome.Failed, Error: { } error } && error.Contains("so far behind", StringComparison.Ordinal));
        Assert.DoesNotContain(results, static result => result.Targets[0].Outcome == SendOutcome.Refused);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(2)]
    [InlineData(MessageLimits.DefaultConcurrency + 10)]
    public async Task Expired_messages_leave_each_gate_and_later_ones_are_handled(int? maxConcurrency)
    {
        const int Keys = MessageLimits.DefaultConcurrency + 20;
        var (sender, target) = (AddSilo(), AddSilo());
        Hang(target, new() { Ordering = MessageOrdering.ByHeader("key"), MaxConcurrency = maxConcurrency });
        _ = Begin(2 * Keys, i => SendWithKeyAsync(i % Keys, seconds: 2));
        var patient = Begin(Keys, i => SendWithKeyAsync(i, seconds: 60));

        await PassAsync(5);

        Assert.Equal(Keys, target.Messages.Service.WaitingMessages);
        Assert.All(await ReleaseAsync(patient), static result => Assert.True(result.Succeeded, result.Error));

        Task<TargetResult> SendWithKeyAsync(int key, int seconds) =>
            SendAsync(sender, target, new() { Timeout = TimeSpan.FromSeconds(seconds), Headers = new Dictionary<string, string> { ["key"] = $"{key}" } });
    }

    [Theory]
    [InlineData(null)]
    [InlineData(2)]
    public async Task Expired_messages_leave_from_behind_patient_ones(int? maxConcurrency)
    {
        const int Patient = MessageLimits.DefaultConcurrency + 20;
        var (sender, target) = (AddSilo(), AddSilo());
        Hang(target, new() { MaxConcurrency = maxConcurrency });
        var patient = Begin(Patient, _ => SendAsync(sender, target, new() { Timeout = TimeSpan.FromSeconds(60) }));
        await PassAsync(1);
        var waiting = target.Messages.Service.WaitingMessages;

        _ = Begin(10, _ => SendAsync(sender, target, new() { Timeout = TimeSpan.FromSeconds(2) }));
        await PassAsync(5);

        Assert.Equal(waiting, target.Messages.Service.WaitingMessages);
        Assert.All(await ReleaseAsync(patient), static result => Assert.True(result.Succeeded, result.Error));
    }

    [Fact]
    public async Task Publications_wait_for_the_reader_of_an_inbox()
    {
        var (inbox, publishing) = await FillInboxAsync(options: null);

        var read = await _cluster.Run(inbox.Take(Many).ToArrayAsync(Token).AsTask());

        Assert.Equal(Enumerable.Range(0, Many), read.Select(static context => context.Read<int>()));
        Assert.All(await _cluster.Run(publishing), static result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Publications_wait_for_a_reader_that_pauses_again_and_again()
    {
        var (inbox, publishing) = await FillInboxAsync(options: null);

        for (var round = 0; round < 2; round++)
        {
            await PassAsync(25);
            await _cluster.Run(inbox.Take(Many / 2).ToArrayAsync(Token).AsTask());
        }

        Assert.All(await _cluster.Run(publishing), static result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Inbox_counts_a_stall_from_the_time_when_it_became_full()
    {
        var (publisher, subscriber) = (_cluster.Add([]), _cluster.Add([]));
        var inbox = await _cluster.Run(subscriber.Topics.OpenInboxAsync("t", cancellationToken: Token));
        await _cluster.Run(PublishAsync(0));
        await PassAsync(60);

        var publishing = Task.WhenAll(Begin(Many, PublishAsync));
        subscriber.Hanging = 1;
        await PassAsync(20);
        subscriber.Hanging = 0;
        Assert.False(publishing.IsCompleted);
        await _cluster.Run(inbox.Take(Many + 1).ToArrayAsync(Token).AsTask());

        Assert.All(await _cluster.Run(publishing), static result => Assert.True(result.Succeeded));

        Task<PublishResult> PublishAsync(int number) =>
            publisher.Topics.PublishAsync("t", number, new() { Timeout = TimeSpan.FromSeconds(29) }, Token).AsTask();
    }

    [Fact]
    public async Task Inbox_with_a_chosen_capacity_refuses()
    {
        var (_, publishing) = await FillInboxAsync(new() { InboxCapacity = 10 });

        Assert.Equal(Many - 10, (await _cluster.Run(publishing)).Count(static result => result.Targets[0].Error == TopicInbox.FullReason));
    }

    [Fact]
    public async Task Disposal_of_an_inbox_ends_the_waiting_publications()
    {
        var (inbox, publishing) = await FillInboxAsync(options: null);

        await _cluster.Run(inbox.DisposeAsync().AsTask());

        Assert.DoesNotContain(await _cluster.Run(publishing), static result => result.Targets[0].Outcome == SendOutcome.TimedOut);
    }

    [Fact]
    public async Task Full_inbox_does_not_delay_a_stop()
    {
        _ = await FillInboxAsync(options: null);
        var began = _cluster.Clock.GetTimestamp();
        _cluster.Nodes[1].Hanging = 1;

        await _cluster.Run(_cluster.Nodes[1].Messages.Service.DrainAsync(Token));

        Assert.InRange(_cluster.Clock.GetElapsedTime(began).TotalSeconds, 0, 30);
    }

    [Fact]
    public async Task Slow_topic_leaves_room_for_other_topics_of_the_same_type()
    {
        var (publisher, subscriber) = (_cluster.Add([], new() { MaxPendingBytes = 8 << 20 }), _cluster.Add([]));
        await _cluster.Run(subscriber.Topics.SubscribeAsync("slow", (_, _) => new(_release.Task), cancellationToken: Token));
        await _cluster.Run(subscriber.Topics.SubscribeAsync("quick", static (_, _) => default, cancellationToken: Token));
        subscriber.Hanging = int.MaxValue;

        var slow = Publish("slow", 200);
        var quick = await _cluster.Run(Task.WhenAll(Publish("quick", 5)));

        Assert.All(quick, static result => Assert.True(result.Succeeded, result.Targets[0].Error));
        Assert.Equal(SendOutcome.Refused, (await ReleaseAsync(slow))[^1].Targets[0].Outcome);

        Task<PublishResult>[] Publish(string topic, int count) => Begin(count, _ => publisher.Topics.PublishAsync(topic, new byte[50_000], Token).AsTask());
    }

    [Fact]
    public async Task Publication_waits_for_a_client_as_long_as_for_a_silo()
    {
        var (member, client) = (_cluster.Add([]), _cluster.Add([]));
        (client.IsClient, member.Client) = (true, client.Self);
        member.Hanging = client.Hanging = 1;
        _cluster.Publish();
        await _cluster.Run(
            client.Topics.SubscribeAsync("t", (_, token) => new(Task.Delay(TimeSpan.FromSeconds(10), _cluster.Clock, token)), cancellationToken: Token));

        var result = await _cluster.Run(member.Topics.PublishAsync("t", 1, new() { Timeout = TimeSpan.FromSeconds(29) }, Token).AsTask());

        Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Slow_subscription_of_a_client_does_not_hold_up_its_other_ones()
    {
        var (member, client) = (_cluster.Add([]), _cluster.Add([]));
        (client.IsClient, member.Client) = (true, client.Self);
        member.Hanging = client.Hanging = int.MaxValue;
        _cluster.Publish();
        var options = new SendOptions { Timeout = TimeSpan.FromSeconds(29) };
        await _cluster.Run(client.Topics.SubscribeAsync("slow", (_, _) => new(_release.Task), cancellationToken: Token));
        await _cluster.Run(client.Topics.SubscribeAsync("quick", static (_, _) => default, cancellationToken: Token));
        var slow = Begin(Many, i => member.Topics.PublishAsync("slow", i, options, Token).AsTask());

        var quick = member.Topics.PublishAsync("quick", 1, options, Token).AsTask();
        await PassAsync(1);

        Assert.True(quick.IsCompleted);
        Assert.All(await ReleaseAsync([quick, .. slow]), static result => Assert.True(result.Succeeded));
    }

    private static Task<T>[] Begin<T>(int count, Func<int, Task<T>> call) => [.. Enumerable.Range(0, count).Select(call)];

    private static ValueTask Note(ConcurrentQueue<int> handled, int value)
    {
        handled.Enqueue(value);
        return default;
    }

    private static async Task<TargetResult> SendAsync(TestNode from, TestNode to, SendOptions? options = null, MessagePayload payload = default) =>
        (await from.Messages.SendAsync(Target.Node(to.Id), Type, payload, options, Token)).Targets[0];

    private TestNode AddSilo(MessagingOptions? options = null)
    {
        var node = _cluster.Add([], options);
        node.Metadata = new(new Dictionary<string, MetadataValue> { ["orleans.silo"] = $"{node.Id}" });
        _cluster.Publish();
        var table = _cluster.Nodes.ToDictionary(static each => $"{each.Id}", static _ => MessageHostState.Active);
        _cluster.Nodes.ForEach(each => each.Messages.HostLink.Follow(table));
        return node;
    }

    private void Hang(TestNode node, HandlerOptions? options = null)
    {
        node.Hanging = int.MaxValue;
        node.Messages.Handle(Type, (_, _) => new(_release.Task), options);
        node.Messages.HandleRequest(Type, async (_, _) =>
        {
            await _release.Task;
            return default;
        });
    }

    private void Silence(TestNode node) => _cluster.Network.Cut = (from, to, _) => from == node || to == node.LocalEndpoint;

    private Task PassAsync(double seconds) => _cluster.Run(Task.Delay(TimeSpan.FromSeconds(seconds), _cluster.Clock, Token));

    /// <summary>Lets the calls arrive, and then the handlers end.</summary>
    private async Task<T[]> ReleaseAsync<T>(Task<T>[] calls)
    {
        await PassAsync(1);
        _cluster.Nodes.ForEach(static node => node.Hanging = 0);
        _release.SetResult();
        return await _cluster.Run(Task.WhenAll(calls));
    }

    private async Task<(TopicInbox Inbox, Task<PublishResult[]> Publishing)> FillInboxAsync(SubscribeOptions? options)
    {
        var (publisher, subscriber) = (_cluster.Add([]), _cluster.Add([]));
        var inbox = await _cluster.Run(subscriber.Topics.OpenInboxAsync("t", options, Token));
        var publishing = Task.WhenAll(Begin(Many, i => publisher.Topics.PublishAsync("t", i, new() { Timeout = TimeSpan.FromMinutes(1) }, Token).AsTask()));
        subscriber.Hanging = 1;
        await PassAsync(1);
        subscriber.Hanging = 0;
        return (inbox, publishing);
    }
}
