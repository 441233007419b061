using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Datagrams;

[Virtual]
public sealed class DatagramInboxTests
{
    private const int Inline = 300;
    private const int Queued = 301;

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Duplicated_datagrams_reach_both_kinds_of_handlers_once()
    {
        const int Messages = 400;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        ConcurrentQueue<int> inline = [];
        ConcurrentQueue<(int Number, ulong Id)> queued = [];
        using var first = b.Messages.HandleInline(Inline, (bytes, _) => inline.Enqueue(BitConverter.ToInt32(bytes)));
        using var second = b.Messages.Handle(Queued, (context, _) =>
        {
            queued.Enqueue((BitConverter.ToInt32(context.ReadBytes().Span), context.Id));
            return default;
        });
        a.Gathers = true;
        cluster.Network.Faults = new Faults { Duplicate = 1 };

        for (var i = 1; i <= Messages; i++)
        {
            await a.Messages.SendAsync(Target.Node(b.Id), i % 3 == 0 ? Inline : Queued, MessagePayload.FromBytes(BitConverter.GetBytes(i)), BestEffort, Token);
        }

        await cluster.RunUntil(() => inline.Count + queued.Count >= Messages && b.Messages.Service.Counters.Duplicates.Value == cluster.Network.Datagrams);

        Assert.Equal(Enumerable.Range(1, Messages), inline.Concat(queued.Select(static message => message.Number)).Order());
        Assert.All(queued, static message => Assert.Equal((ulong)message.Number, message.Id));
        Assert.Equal(Messages, a.Messages.Service.Counters.Sent.Value);
    }

    [Fact]
    public async Task Burst_above_the_handler_queue_waits_for_its_turn()
    {
        const int Messages = 3000;
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b, handled, release) = (cluster.Add([]), cluster.Add([]), 0, new TaskCompletionSource());
        using var handler = b.Messages.Handle(Queued, async (_, _) =>
        {
            await release.Task;
            Interlocked.Increment(ref handled);
        });
        b.Gathers = true;
        for (var i = 0; i < Messages; i++)
        {
            await a.Messages.SendAsync(Target.Node(b.Id), Queued, MessagePayload.Empty, BestEffort, Token);
            Assert.True(cluster.Network.Step());
        }

        release.SetResult();
        do
        {
            await Awaiting.UntilAsync(() => b.Messages.Service.WaitingMessages == 0);
        }
        while (b.DoDeferred());

        Assert.Equal(0, b.Messages.Service.Counters.Dropped.Value);
        await Awaiting.UntilAsync(() => Volatile.Read(ref handled) == Messages);
    }

    [Fact]
    public async Task Burst_that_arrived_before_a_stop_is_handled()
    {
        const int Messages = 900;
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b, handled, release) = (cluster.Add([]), cluster.Add([]), 0, new TaskCompletionSource());
        using var handler = b.Messages.Handle(Queued, async (_, _) =>
        {
            await release.Task;
            Interlocked.Increment(ref handled);
        });
        b.Gathers = true;
        for (var i = 0; i < Messages; i++)
        {
            await a.Messages.SendAsync(Target.Node(b.Id), Queued, MessagePayload.Empty, BestEffort, Token);
            Assert.True(cluster.Network.Step());
        }

        var draining = b.Messages.Service.DrainAsync(Token);
        release.SetResult();
        Assert.True(b.DoDeferred());
        await cluster.Run(draining);

        Assert.Equal(Messages, handled);
    }

    [Fact]
    public async Task Full_queue_drops_messages_and_counts_each()
    {
        const int Messages = 3000;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.HandleInline(Inline, (_, _) => handled++);
        b.Gathers = true; // so that the queue is not emptied meanwhile

        for (var i = 0; i < Messages; i++)
        {
            await a.Messages.SendAsync(Target.Node(b.Id), Inline, MessagePayload.FromBytes(new byte[1000]), BestEffort, Token);
            Assert.True(cluster.Network.Step());
        }

        await cluster.RunUntil(() => handled > 0);

        Assert.InRange(handled, 1500, 2100); // 2 MiB
        Assert.Equal(Messages - handled, b.Messages.Service.Counters.Dropped.Value);
    }

    [Fact]
    public async Task Queued_messages_delay_no_other_handler_and_are_handled_before_a_stop()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var inline = 0;
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var first = b.Messages.HandleInline(Inline, (_, _) => inline++);
        using var second = b.Messages.Handle(Queued, (_, _) =>
        {
            arrived.SetResult();
            return default;
        });
        a.Gathers = b.Gathers = true;
        foreach (var type in new[] { Inline, Inline, Queued, Inline }) // the last three share a datagram
        {
            await a.Messages.SendAsync(Target.Node(b.Id), type, MessagePayload.Empty, BestEffort, Token);
        }

        Assert.True(a.DoDeferred() && cluster.Network.Step() && cluster.Network.Step());
        await arrived.Task.InTime();
        var draining = b.Messages.Service.DrainAsync(Token);
        Assert.Equal(0, inline);

        await cluster.Run(draining);
        Assert.Equal(3, inline);
    }

    [Fact]
    [Real]
    public async Task Inline_handler_that_hangs_does_not_stop_the_reading_of_datagrams()
    {
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAloneAsync();
        var receiver = await cluster.JoinAsync(sender);
        TaskCompletionSource hangs = new(TaskCreationOptions.RunContinuationsAsynchronously), arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var released = new ManualResetEventSlim();
        using var first = receiver.Messages.HandleInline(Inline, (_, _) =>
        {
            hangs.SetResult();
            released.Wait(Token);
        });
        using var second = receiver.Messages.Handle(Queued, (_, _) =>
        {
            arrived.SetResult();
            return default;
        });

        try
        {
            await sender.Messages.SendAsync(Target.Node(receiver.Id), Inline, MessagePayload.Empty, BestEffort, Token);
            await hangs.Task.InTime();
            await sender.Messages.SendAsync(Target.Node(receiver.Id), Queued, MessagePayload.Empty, BestEffort, Token);
            await arrived.Task.InTime();
        }
        finally
        {
            released.Set();
        }
    }
}
