using System.Collections.Concurrent;
using System.Collections.Immutable;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>The concurrency limit and the ordering of a handler, which <c>HandlerDispatcher</c> enforces.</summary>
[Virtual]
public class HandlerOptionsTests
{
    private const int Type = MessagingCluster.Type;
    private const int Messages = 120;
    private const string Key = "customer";

    private static readonly HandlerOptions BySender = new() { Ordering = MessageOrdering.BySender };
    private static readonly SendOptions Patient = new() { Timeout = TimeSpan.FromMinutes(5) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 3)];

    [Fact]
    public async Task Handler_concurrency_limit_holds_and_blocks_no_other_handler()
    {
        const int limit = 2;
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 8 });
        var release = new TaskCompletionSource();
        var (running, most) = (0, 0);
        using var limited = b.Messages.Handle(
            Type,
            async (_, _) =>
            {
                most = Math.Max(most, Interlocked.Increment(ref running));
                await release.Task;
                Interlocked.Decrement(ref running);
            },
            new HandlerOptions { MaxConcurrency = limit });
        using var other = b.Messages.Handle(Type + 1, (_, _) => default);

        var sends = Enumerable.Range(0, 10).Select(_ => Send(a, b, MessagePayload.Empty)).ToArray();
        await cluster.RunUntil(() => running == limit && b.Messages.Service.Counters.Received.Value == 10);
        b.Hanging = limit;
        Assert.True((await cluster.Run(a.Messages.SendAsync(Target.All, Type + 1, MessagePayload.Empty, cancellationToken: Token).AsTask())).Succeeded);
        Assert.Equal(limit, b.Messages.Service.RunningHandlers);

        b.Hanging = 0;
        release.SetResult();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(limit, most);
    }

    [Fact]
    public async Task Messages_for_a_limited_handler_are_refused_when_its_queue_is_full()
    {
        const int queue = 16;
        const int taken = 1 + queue;
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 8, HandlerQueue = queue });
        var release = new TaskCompletionSource();
        using var limited = b.Messages.Handle(Type, async (_, _) => await release.Task, new HandlerOptions { MaxConcurrency = 1 });
        b.Hanging = 1;
        var sends = Enumerable.Range(0, 2 * queue).Select(_ => Send(a, b, MessagePayload.Empty)).ToArray();
        await cluster.RunUntil(() => sends.Count(send => send.IsCompleted) == sends.Length - taken);

        using var other = b.Messages.Handle(Type + 1, static (_, _) => default, BySender);
        Assert.True((await cluster.Run(a.Messages.SendAsync(Target.All, Type + 1, MessagePayload.Empty, cancellationToken: Token).AsTask())).Succeeded);
        b.Hanging = 0;
        release.SetResult();
        var results = await cluster.Run(Task.WhenAll(sends));
        Assert.Equal(taken, results.Count(result => result.Succeeded));
        Assert.All(results.Where(result => !result.Succeeded), result => Assert.Equal(SendOutcome.Refused, result.Targets[0].Outcome));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task BySender_ordering_handles_one_message_at_a_time_in_send_order(int seed)
    {
        var (cluster, handled, overlaps) = await SendAllAsync(seed, BySender);
        Assert.All(handled, sender => Assert.Equal(Enumerable.Range(0, Messages), sender.Value));
        Assert.Equal(0, overlaps);
        Assert.True(cluster.Network is { Dropped: > 0, Duplicated: > 0, Failed: > 0 }, "The faults did not happen.");
    }

    [Fact]
    public async Task ByHeader_ordering_blocks_only_messages_with_the_same_value()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var release = new TaskCompletionSource();
        var handled = new ConcurrentQueue<string>();
        using var handler = b.Messages.Handle(
            Type,
            async (context, _) =>
            {
                if (context.ReadText() == "slow 1")
                {
                    await release.Task;
                }

                handled.Enqueue(context.ReadText());
            },
            new HandlerOptions { Ordering = MessageOrdering.ByHeader(Key) });
        b.Hanging = 1;
        var slow = new[] { "slow 1", "slow 2" }.Select(text => SendKeyed(text, "slow")).ToArray();
        var quick = new[] { "quick 1", "quick 2" }.Select(text => SendKeyed(text, "quick")).ToArray();
        var without = Send(a, b, MessagePayload.FromText("without"));
        await cluster.Run(Task.WhenAll([.. quick, without]));
        Assert.DoesNotContain("slow 2", handled);
        Assert.Equal(["quick 1", "quick 2"], handled.Where(text => text.StartsWith("quick", StringComparison.Ordinal)));

        b.Hanging = 0;
        release.SetResult();
        await cluster.Run(Task.WhenAll(slow));
        Assert.Equal(["slow 1", "slow 2"], handled.Where(text => text.StartsWith("slow", StringComparison.Ordinal)));

        Task<SendResult> SendKeyed(string text, string key) => a.Messages.SendAsync(
            Target.All, Type, MessagePayload.FromText(text), new SendOptions { Headers = ImmutableDictionary<string, string>.Empty.Add(Key, key) }, Token)
                .AsTask();
    }

    [Fact]
    public async Task Message_queued_for_a_removed_handler_ends_as_NoHandler()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var release = new TaskCompletionSource();
        var handled = new ConcurrentQueue<string>();
        var entered = false;
        var first = b.Messages.Handle(
            Type,
            async (_, _) =>
            {
                Volatile.Write(ref entered, true);
                await release.Task;
            },
            BySender);
        b.Hanging = 1;
        var one = SendPatiently("1");
        await cluster.RunUntil(() => Volatile.Read(ref entered));
        var two = SendPatiently("2");
        await cluster.RunUntil(() => b.Messages.Service.Counters.Received.Value == 2);
        first.Dispose();
        using var second = b.Messages.Handle(Type, Note(handled), BySender);
        var three = SendPatiently("3");
        Assert.True((await cluster.Run(three)).Succeeded);
        b.Hanging = 0;
        release.SetResult();
        Assert.True((await cluster.Run(one)).Succeeded);
        Assert.Equal(SendOutcome.NoHandler, (await cluster.Run(two)).Targets[0].Outcome);
        Assert.Equal(["3"], handled);

        Task<SendResult> SendPatiently(string text) => a.Messages.SendAsync(Target.All, Type, MessagePayload.FromText(text), Patient, Token).AsTask();
    }

    [Fact]
    public void Invalid_handler_options_throw_and_register_nothing()
    {
        var node = MessagingCluster.Of(1).Nodes[0];
        Assert.Throws<ArgumentOutOfRangeException>(() => node.Messages.Handle(Type, (_, _) => default, new HandlerOptions { MaxConcurrency = 0 }));
        Assert.Throws<ArgumentException>(() => MessageOrdering.ByHeader(""));
        node.Messages.Handle(Type, (_, _) => default).Dispose(); // nothing was left behind
    }

    private static async Task<(MessagingCluster Cluster, Dictionary<NodeId, List<int>> Handled, int Overlaps)> SendAllAsync(int seed, HandlerOptions options)
    {
        var cluster = MessagingCluster.Of(3, seed);
        cluster.Network.Faults = new Faults { Drop = 0.3, Duplicate = 0.3, Reorder = 0.3, Fail = 0.2, Full = 0.2 };
        var receiver = cluster.Nodes[2];
        var handled = new Dictionary<NodeId, List<int>>();
        var running = new ConcurrentDictionary<NodeId, int>();
        var overlaps = 0;
        using var handler = receiver.Messages.Handle(
            Type,
            async (context, _) =>
            {
                overlaps += running.AddOrUpdate(context.Sender.Id, 1, static (_, count) => count + 1) > 1 ? 1 : 0;
                await Task.Yield();
                lock (handled)
                {
                    if (!handled.TryGetValue(context.Sender.Id, out var numbers))
                    {
                        handled[context.Sender.Id] = numbers = [];
                    }

                    numbers.Add(int.Parse(context.ReadText(), System.Globalization.CultureInfo.InvariantCulture));
                }

                running.AddOrUpdate(context.Sender.Id, 0, static (_, count) => count - 1);
            },
            options);
        var sends = Enumerable.Range(0, Messages)
            .SelectMany(i => cluster.Nodes.Take(2).Select(node => node.Messages.SendAsync(
                Target.Node(receiver.Id), Type, MessagePayload.FromText($"{i}"), Patient, Token).AsTask()))
            .ToArray();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(2, handled.Count);
        return (cluster, handled, overlaps);
    }

    private static Func<MessageContext, CancellationToken, ValueTask> Note(ConcurrentQueue<string> handled) => (context, _) =>
    {
        handled.Enqueue(context.ReadText());
        return default;
    };

    private static Task<SendResult> Send(TestNode from, TestNode to, MessagePayload payload) =>
        from.Messages.SendAsync(Target.Node(to.Id), Type, payload, cancellationToken: Token).AsTask();
}
