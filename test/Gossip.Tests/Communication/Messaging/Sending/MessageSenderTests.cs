using System.Text.Json;
using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Tests the messages that <c>GossipMessaging</c> sends through <c>MessageSender</c>: their outcomes, limits and cancellation.</summary>
[Virtual]
public sealed class MessageSenderTests
{
    private const int Type = MessagingCluster.Type;
    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_registered_type_arrives_with_its_context()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        (Order Order, MessageContext Context)? received = null;
        using var handler = b.Messages.Handle<Order>((order, context, _) =>
        {
            received = (order, context);
            return default;
        });
        var options = new SendOptions { Headers = new Dictionary<string, string> { ["trace"] = "1" } };
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), new Order(7, "tea"), options, Token).AsTask());

        Assert.True(result.Succeeded);
        Assert.Equal([new TargetResult(b.Self, SendOutcome.Handled, null)], result.Targets);
        Assert.Equal(new Order(7, "tea"), received!.Value.Order);
        var context = received.Value.Context;
        Assert.Equal(a.Self, context.Sender);
        Assert.Equal(200, context.Type);
        Assert.Equal(1UL, context.Id);
        Assert.Equal(cluster.Clock.GetUtcNow(), context.Created);
        Assert.Equal(Delivery.Reliable, context.Delivery);
        Assert.Equal(MessageVerb.Message, context.Verb);
        Assert.Equal("1", context.Headers["trace"]);
        Assert.Equal(context.Payload.Size, context.Size);
        Assert.Equal("tea", context.Payload.Read(MessagePackCodec.Default, TestJson.Default.Order).Item);
    }

    [Fact]
    public async Task Best_effort_message_uses_a_datagram_if_it_fits_or_else_a_frame()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var sizes = new List<int>();
        using var handler = b.Messages.Handle(Type, (context, _) =>
        {
            Assert.Equal(Delivery.BestEffort, context.Delivery);
            lock (sizes)
            {
                sizes.Add(context.Size);
            }

            return default;
        });
        Assert.Equal(SendOutcome.Sent, Assert.Single((await Send(10)).Targets).Outcome);
        Assert.Equal((1, 0), (cluster.Network.Datagrams, cluster.Network.Frames));
        await Send(1200);
        Assert.Equal((1, 1), (cluster.Network.Datagrams, cluster.Network.Frames));
        a.StreamOnly = true;
        await Send(11);
        Assert.Equal((1, 2), (cluster.Network.Datagrams, cluster.Network.Frames));
        await cluster.RunUntil(() => sizes.Count == 3);
        Assert.Equal([10, 11, 1200], sizes.Order());

        Task<SendResult> Send(int size) =>
            cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[size]), BestEffort, Token).AsTask());
    }

    [Fact]
    public async Task Best_effort_message_times_out_while_the_queue_stays_full()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        a.StreamOnly = true;
        cluster.Network.Faults = new Faults { Full = 1 };
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), BestEffort, Token).AsTask());
        Assert.Equal(SendOutcome.TimedOut, Assert.Single(result.Targets).Outcome);
        Assert.False(result.Succeeded);
    }

    [Fact]
    public async Task Reliable_send_reports_each_outcome()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        Assert.Equal(SendOutcome.NoHandler, (await Send()).Outcome);

        using (b.Messages.Handle(Type, (_, _) => throw new InvalidOperationException("no stock")))
        {
            Assert.Equal(new TargetResult(b.Self, SendOutcome.Failed, "no stock"), await Send());
            Assert.Equal(1, b.Messages.Service.Counters.HandlerErrors.Value);
        }

        using (b.Messages.Handle(Type, (_, _) => default))
        {
            Assert.Equal(SendOutcome.Handled, (await Send()).Outcome);
            cluster.Network.Faults = new Faults { Drop = 1 };
            Assert.Equal(SendOutcome.TimedOut, (await Send()).Outcome);
            cluster.Network.Faults = new Faults { Fail = 1 };
            Assert.Equal(SendOutcome.Unreachable, (await Send()).Outcome);
            cluster.Network.Faults = new Faults { Full = 1 };
            Assert.Equal(SendOutcome.Unreachable, (await Send()).Outcome);
        }

        Assert.Equal(0, a.Messages.Service.InFlight);

        async Task<TargetResult> Send() =>
            Assert.Single((await cluster.Run(
                a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask())).Targets);
    }

    [Fact]
    public async Task Payload_that_does_not_match_the_handler_type_fails()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.Handle<Order>((_, _, _) => default);
        var result = await cluster.Run(a.Messages.SendAsync(Target.All, 200, MessagePayload.FromText("tea"), cancellationToken: Token).AsTask());
        Assert.Equal(SendOutcome.Failed, Assert.Single(result.Targets).Outcome);
        result = await cluster.Run(a.Messages.SendAsync(
            Target.All, 200, MessagePayload.FromJson(JsonElement.Parse("""{"Number":1,"Item":"x"}""")), cancellationToken: Token).AsTask());
        Assert.True(result.Succeeded);
    }

    [Fact]
    public async Task Send_ends_as_Left_when_the_member_dies_leaves_or_restarts()
    {
        foreach (var state in new[] { MemberState.Dead, MemberState.Left, MemberState.Alive })
        {
            var cluster = MessagingCluster.Of(2);
            var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
            cluster.Network.Faults = new Faults { Drop = 1 };
            var send = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask();
            Assert.Equal(1, a.Messages.Service.InFlight);
            if (state == MemberState.Alive)
            {
                cluster.Restart(b);
            }
            else
            {
                b.State = state;
            }

            cluster.Publish();
            Assert.Equal(new TargetResult(b.Self, SendOutcome.Left, "the member left, died or restarted"), Assert.Single((await cluster.Run(send)).Targets));
            if (state != MemberState.Alive)
            {
                var again = await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token);
                Assert.Equal(SendOutcome.Left, Assert.Single(again.Targets).Outcome);
            }
        }
    }

    [Fact]
    public async Task Message_handled_before_a_restart_ends_as_Left_not_as_Refused()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        b.Messages.Handle(Type, (_, _) =>
        {
            handled++;
            return default;
        });
        cluster.Network.Cut = (from, _, _) => from == b; // its receipt is lost
        var sending = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => handled == 1);
        cluster.Restart(b); // the sender does not know that yet

        Assert.Equal(SendOutcome.Left, Assert.Single((await cluster.Run(sending)).Targets).Outcome);
    }

    [Fact]
    public async Task A_message_for_an_old_generation_is_refused_and_not_handled()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var restarted = cluster.Restart(b); // the sender does not know that yet
        var handled = 0;
        using var messages = restarted.Messages.Handle(Type, (_, _) =>
        {
            handled++;
            return default;
        });
        using var requests = restarted.Messages.HandleRequest(Type, (_, _) =>
        {
            handled++;
            return default;
        });
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask());
        Assert.Equal(new TargetResult(b.Self, SendOutcome.Refused, "generation"), Assert.Single(result.Targets));
        await Assert.ThrowsAsync<RequestRefusedException>(
            () => cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token)));
        await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), BestEffort, Token);
        while (cluster.Network.Step())
        {
        }

        Assert.Equal(0, handled);
    }

    [Fact]
    public async Task Messages_to_a_revived_member_are_not_taken_for_duplicates()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            handled++;
            return default;
        });
        for (var i = 1; i <= 3; i++)
        {
            Assert.True((await cluster.Run(
                a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask())).Succeeded);
            Assert.Equal(i, handled);
            b.State = MemberState.Dead;
            cluster.Publish();
            b.State = MemberState.Alive;
            cluster.Publish();
        }
    }

    [Fact]
    public async Task Cancelling_a_send_ends_it_at_once()
    {
        var cluster = MessagingCluster.Of(2);
        var a = cluster.Nodes[0];
        cluster.Network.Faults = new Faults { Drop = 1 };
        using var source = new CancellationTokenSource();
        var send = a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: source.Token).AsTask();
        await source.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => send);
        Assert.Equal(0, a.Messages.Service.InFlight);
    }

    [Fact]
    public async Task An_unknown_codec_or_compression_is_refused()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.Handle(Type, (_, _) => default);
        using var requests = b.Messages.HandleRequest(Type, (_, _) => default);
        var strange = new MessagePayload((PayloadKind)77, new byte[1]);
        var result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, strange, cancellationToken: Token).AsTask());
        var refused = Assert.Single(result.Targets);
        Assert.Equal((b.Self, SendOutcome.Refused), (refused.Target, refused.Outcome));
        Assert.StartsWith("unknown codec 77: add it", refused.Error, StringComparison.Ordinal);
        await Assert.ThrowsAsync<UnknownEncodingException>(() => cluster.Run(a.Messages.RequestAsync(b.Id, Type, strange, cancellationToken: Token)));
        var squeezed = new MessagePayload(PayloadKind.Json, new byte[5], compressorId: 99);
        result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, squeezed, cancellationToken: Token).AsTask());
        Assert.StartsWith("unknown compression 99: add it", Assert.Single(result.Targets).Error, StringComparison.Ordinal);
        Assert.Contains(
            "99",
            (await Assert.ThrowsAsync<UnknownEncodingException>(
                () => cluster.Run(a.Messages.RequestAsync(b.Id, Type, squeezed, cancellationToken: Token)))).Message,
            StringComparison.Ordinal);
        Assert.True(b.Messages.Service.Counters.Refused.Value >= 2);
    }

    [Fact]
    public async Task Limits_are_checked_before_anything_is_sent()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.Handle(Type, (_, _) => default);
        await Assert.ThrowsAsync<MessageTooLargeException>(
            () => Send(new byte[GossipMessaging.MaxMessageSize + 1], new SendOptions { Delivery = Delivery.BestEffort }));
        await Assert.ThrowsAsync<MessageTooLargeException>(() => Send(new byte[new MessagingOptions().MaxMessageBytes + 1], new SendOptions()));
        await Assert.ThrowsAsync<MessageTooLargeException>(() => Send([], new SendOptions { Headers = Headers(33, 1) }));
        await Assert.ThrowsAsync<MessageTooLargeException>(() => Send([], new SendOptions { Headers = Headers(1, 4096) }));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Send([], new SendOptions { Timeout = TimeSpan.Zero }));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Send([], new SendOptions { Timeout = TimeSpan.FromHours(2) }));
        Assert.Equal(0, cluster.Network.Frames);
        Assert.True((await Send(new byte[GossipMessaging.MaxMessageSize], new SendOptions { Headers = Headers(32, 126) })).Succeeded);

        Task<SendResult> Send(byte[] payload, SendOptions options) =>
            cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(payload), options, Token).AsTask());

        static Dictionary<string, string> Headers(int count, int size) => Enumerable.Range(0, count).ToDictionary(i => $"{i:00}", _ => new string('x', size));
    }

    [Fact]
    public async Task Second_handler_of_a_type_throws_until_the_first_is_disposed()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var first = b.Messages.Handle(Type, (_, _) => default);
        Assert.Throws<MessageTypeException>(() => b.Messages.Handle(Type, (_, _) => default));
        using var request = b.Messages.HandleRequest(Type, (_, _) => default);
        Assert.Throws<MessageTypeException>(() => b.Messages.Handle(63, (_, _) => default));
        first.Dispose();
        using var second = b.Messages.Handle(Type, (_, _) => default);
        first.Dispose();
        Assert.True((await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask())).Succeeded);
    }

    [Fact]
    public async Task Messages_beyond_the_delivery_window_wait_and_all_arrive()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });
        var sends = Enumerable.Range(0, 3000)
            .Select(_ =>
                a.Messages
                    .SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[1]), new SendOptions { Timeout = TimeSpan.FromMinutes(1) }, Token)
                    .AsTask())
            .ToArray();
        Assert.Equal(DuplicateDetector.Size, cluster.Network.Frames);
        var results = await cluster.Run(Task.WhenAll(sends));
        Assert.Equal(3000, handled);
        Assert.All(results, result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Sends_beyond_MaxPending_are_refused_by_the_sender()
    {
        var cluster = MessagingCluster.Of(2, options: new MessagingOptions { MaxPending = 2 });
        var a = cluster.Nodes[0];
        cluster.Network.Faults = new Faults { Drop = 1 };
        var sends = Enumerable.Range(0, 3)
            .Select(_ =>
                a.Messages
                    .SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[1]), new SendOptions { WhenFull = QueueFullMode.Fail }, Token)
                    .AsTask())
            .ToArray();
        Assert.Equal(SendOutcome.Refused, Assert.Single((await sends[2]).Targets).Outcome);
        await cluster.Run(Task.WhenAll(sends));
        Assert.Equal(0, a.Messages.Service.InFlight);
    }

    [Fact]
    public async Task Sends_to_ten_thousand_blocked_clients_end_as_Unreachable()
    {
        const int Clients = 10_000; // more than calls fit one within another on a thread's stack
        var cluster = MessagingCluster.Of(1, options: new MessagingOptions { MaxPending = Clients });
        var a = cluster.Nodes[0];
        a.HasDeafClients = true;
        var options = new SendOptions { FailsFast = true };
        var sends = Enumerable.Range(1000, Clients)
            .Select(number =>
                a.Messages.SendAsync(Target.Node(new NodeId((UInt128)(uint)number)), Type, MessagePayload.FromBytes(new byte[1]), options, Token).AsTask())
            .ToArray();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.Equal(SendOutcome.Unreachable, Assert.Single(result.Targets).Outcome));
    }
}
