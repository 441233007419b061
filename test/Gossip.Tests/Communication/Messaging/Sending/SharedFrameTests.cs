using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Tests.Transport;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Messages that share a frame, and receipts for several messages.</summary>
[Virtual]
public class SharedFrameTests
{
    private const int Type = MessagingCluster.Type;
    private const int Messages = 200;

    private static readonly HandlerOptions InOrder = new() { Ordering = MessageOrdering.BySender };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Queued_messages_share_frames_and_receipts()
    {
        var (cluster, a, b) = Pair();
        var receipts = CountReceipts(cluster, b);
        var handled = RecordHandled(b);
        var results = await cluster.Run(Task.WhenAll(Send(a, b)));

        Assert.All(results, result => Assert.Equal(new TargetResult(b.Self, SendOutcome.Handled, null), Assert.Single(result.Targets)));
        Assert.Equal(Enumerable.Range(0, Messages), handled);
        Assert.True(cluster.Network.Frames < Messages / 2, $"{cluster.Network.Frames} frames for {Messages} messages and their receipts");
        Assert.True(receipts.Count < Messages / 2, $"{receipts.Count} receipts");
        Assert.Equal(Messages, receipts.Sum());
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 0)]
    [Real]
    public async Task Handlers_that_await_share_a_receipt_and_a_single_one_answers_at_once(int count, int receiptsAtOnce)
    {
        var (cluster, a, b) = Pair();
        var receipts = CountReceipts(cluster, b);
        var ends = new ConcurrentQueue<TaskCompletionSource>();
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            var end = new TaskCompletionSource();
            ends.Enqueue(end);
            return new ValueTask(end.Task);
        });
        var sends = Task.WhenAll(Enumerable.Range(0, count).Select(number => SendAsync(a, b, number, Token)));
        await cluster.RunUntil(() => ends.Count == count && !b.Messages.Service.IsBusy);

        await Task.Run(() => Array.ForEach([.. ends], static end => end.SetResult()), Token);
        await Awaiting.UntilAsync(() => b.Messages.Service.RunningHandlers == 0);

        Assert.Equal(receiptsAtOnce, receipts.Count);
        await cluster.Run(sends);
        Assert.Equal([count], receipts);
    }

    [Fact]
    public async Task Callers_with_schedulers_of_their_own_need_no_timer_to_get_their_messages_out()
    {
        var (cluster, a, b) = Pair();
        var handled = RecordHandled(b);
        cluster.HoldsTime = true;

        // Each caller ends after another number of messages, so each burst has one that does not send again.
        await cluster.Run(Task.WhenAll(Enumerable.Range(1, 20).Select(count => Task.Factory
            .StartNew(() => SendEachAsync(count), Token, TaskCreationOptions.None, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).Unwrap())));

        Assert.Equal(210, handled.Count);

        async Task SendEachAsync(int count)
        {
            for (var number = 0; number < count; number++)
            {
                Assert.NotSame(TaskScheduler.Default, TaskScheduler.Current);
                (await SendAsync(a, b, number, Token)).EnsureHandled();
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Lost_or_duplicated_frames_change_neither_order_nor_count(int seed)
    {
        var (cluster, a, b) = Pair(seed);
        var handled = RecordHandled(b);
        cluster.Network.Faults = new Faults { Drop = 0.4, Duplicate = 0.4, Reorder = 0.4, Fail = 0.3, Full = 0.2 };
        var sends = new List<Task<SendResult>>();
        while (sends.Count < Messages)
        {
            sends.Add(SendAsync(a, b, sends.Count, Token));
            if (sends.Count % 10 == 0)
            {
                a.DoDeferred(); // sends a frame, so that the faults meet many frames
            }
        }

        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));

        Assert.Equal(Enumerable.Range(0, Messages), handled);
        Assert.True(cluster.Network is { Dropped: > 0, Failed: > 0 } && a.Messages.Service.Counters.Retries.Value > 0, "The faults did not happen.");
        Assert.Equal(0, a.Messages.Service.InFlight);
    }

    [Fact]
    public async Task Lost_receipts_are_sent_again_without_handling_messages_twice()
    {
        var (cluster, a, b) = Pair();
        var handled = RecordHandled(b);
        cluster.Network.Cut = (from, _, _) => from == b;
        var sends = Send(a, b);
        await cluster.RunUntil(() => handled.Count == Messages && a.Messages.Service.Counters.Retries.Value > 0);
        Assert.All(sends, send => Assert.False(send.IsCompleted));
        cluster.Network.Cut = (_, _, _) => false;

        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(Enumerable.Range(0, Messages), handled);
    }

    [Fact]
    public async Task Failed_message_in_a_shared_frame_does_not_fail_the_others()
    {
        const int Bad = Messages / 2;
        var (cluster, a, b) = Pair();
        using var handler = b.Messages.Handle(
            Type, (context, _) => Number(context) == Bad ? throw new InvalidOperationException("no stock") : default, InOrder);
        var results = await cluster.Run(Task.WhenAll(Send(a, b)));

        Assert.Equal(new TargetResult(b.Self, SendOutcome.Failed, "no stock"), Assert.Single(results[Bad].Targets));
        Assert.All(results.Where((_, index) => index != Bad), result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Cancelled_sends_throw_and_the_others_succeed()
    {
        var (cluster, a, b) = Pair();
        var handled = RecordHandled(b);
        using var cancellation = new CancellationTokenSource();
        var sends = Enumerable.Range(0, Messages).Select(i => SendAsync(a, b, i, i % 2 == 0 ? cancellation.Token : Token)).ToArray();
        await cancellation.CancelAsync();
        for (var i = 0; i < Messages; i += 2)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sends[i]);
        }

        Assert.All(await cluster.Run(Task.WhenAll(sends.Where((_, index) => index % 2 == 1))), result => Assert.True(result.Succeeded));
        Assert.Equal(handled.Distinct().Order(), handled);
        Assert.Equal(0, a.Messages.Service.InFlight);
    }

    [Fact]
    public async Task Memory_of_cancelled_sends_does_not_corrupt_other_messages()
    {
        const int Large = 2000; // a few dozen fill a frame
        var (cluster, a, b) = Pair();
        var handled = new ConcurrentQueue<string>();
        using var handler = b.Messages.Handle(Type, (context, _) =>
        {
            handled.Enqueue(context.ReadText());
            return default;
        });
        Assert.True((await cluster.Run(Send('0', Token))).Succeeded);
        _ = Send('1', Token); // is on its way, so that the later ones wait for a shared frame
        using var cancellation = new CancellationTokenSource();
        var cancelled = Enumerable.Range(0, Messages).Select(_ => Send('2', cancellation.Token)).ToArray();
        await cancellation.CancelAsync();
        var others = Enumerable.Range(0, Messages).Select(_ => Send('3', Token)).ToArray();
        Assert.All(await cluster.Run(Task.WhenAll(others)), result => Assert.True(result.Succeeded));

        await Assert.AllAsync(cancelled, send => Assert.ThrowsAnyAsync<OperationCanceledException>(() => send.InTime())); // another thread completes them
        Assert.All(handled, text => Assert.Equal(new string(text[0], Large), text));
        Assert.Equal(Messages, handled.Count(text => text[0] == '3'));

        Task<SendResult> Send(char letter, CancellationToken token) =>
            a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromText(new string(letter, Large)), cancellationToken: token).AsTask();
    }

    /// <summary>Two nodes that defer sending, so that messages share frames.</summary>
    private static (MessagingCluster Cluster, TestNode A, TestNode B) Pair(int seed = 1)
    {
        var cluster = MessagingCluster.Of(2, seed);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        a.Gathers = b.Gathers = true;
        return (cluster, a, b);
    }

    private static Task<SendResult>[] Send(TestNode from, TestNode to) => [.. Enumerable.Range(0, Messages).Select(i => SendAsync(from, to, i, Token))];

    private static Task<SendResult> SendAsync(TestNode from, TestNode to, int number, CancellationToken cancellationToken) => from.Messages.SendAsync(
        Target.Node(to.Id), Type, MessagePayload.FromText($"{number}"), new SendOptions { Timeout = TimeSpan.FromMinutes(5) }, cancellationToken).AsTask();

    private static int Number(MessageContext context) => int.Parse(context.ReadText(), System.Globalization.CultureInfo.InvariantCulture);

    private static ConcurrentQueue<int> RecordHandled(TestNode node)
    {
        var handled = new ConcurrentQueue<int>();
        node.Messages.Handle(
            Type,
            (context, _) =>
            {
                handled.Enqueue(Number(context));
                return default;
            },
            InOrder);
        return handled;
    }

    /// <summary>The number of messages that each receipt of a node covers.</summary>
    private static ConcurrentQueue<int> CountReceipts(MessagingCluster cluster, TestNode from)
    {
        var counts = new ConcurrentQueue<int>();
        cluster.Network.Cut = (sender, _, packet) =>
        {
            var reader = new WireReader(packet.AsSpan(PacketHeader.Size));
            while (sender == from && reader.Next())
            {
                if (reader.Field == (int)MessageKind.Receipt && AnswerFields.TryRead(reader.Bytes, out var receipt))
                {
                    counts.Enqueue(receipt.Count);
                }
            }

            return false;
        };
        return counts;
    }
}
