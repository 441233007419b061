using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Tests the requests of <c>GossipMessaging</c>, and how <c>HandlerInvocation</c> answers when a handler returns, throws or is cancelled.</summary>
[Virtual]
public sealed class RequestTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Typed_and_raw_requests_are_answered()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var typed = b.Messages.HandleRequest<Order, Receipt>((order, context, _) =>
        {
            Assert.Equal(MessageVerb.Request, context.Verb);
            return new(new Receipt(order.Number, 42));
        });
        using var raw = b.Messages.HandleRequest(Type, (context, _) => new(MessagePayload.FromText(context.ReadText() + "!")));
        Assert.Equal(new Receipt(7, 42), await cluster.Run(a.Messages.RequestAsync<Order, Receipt>(b.Id, new Order(7, "tea"), cancellationToken: Token)));
        Assert.Equal("hi!", (await cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.FromText("hi"), cancellationToken: Token))).ReadText());
        Assert.Equal(0, a.Messages.Service.InFlight);
    }

    [Fact]
    public async Task Request_failures_throw_typed_exceptions()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        Assert.Equal(Type, (await Fails<NoHandlerException>()).Type);
        using (b.Messages.HandleRequest(Type, (_, _) => throw new InvalidOperationException(new string('x', 5000))))
        {
            var remote = await Fails<RemoteHandlerException>();
            Assert.Equal("System.InvalidOperationException", remote.RemoteType);
            Assert.Equal(new string('x', 2048), remote.RemoteMessage);
            Assert.Equal(b.Self, remote.Target);
        }

        using (b.Messages.HandleRequest(Type, (_, _) => new(MessagePayload.FromBytes(new byte[new MessagingOptions().MaxMessageBytes + 1]))))
        {
            Assert.Equal("Gossip.MessageTooLargeException", (await Fails<RemoteHandlerException>()).RemoteType);
        }

        using (b.Messages.HandleRequest(Type, (_, _) => new(new MessagePayload((PayloadKind)9, default))))
        {
            Assert.Contains("unknown codec 9:", (await Fails<UnknownEncodingException>()).Message, StringComparison.Ordinal);
        }

        cluster.Network.Faults = new Faults { Drop = 1 };
        await Fails<RequestTimeoutException>();
        cluster.Network.Faults = new Faults { Fail = 1 };
        await Fails<MemberUnreachableException>();
        await Assert.ThrowsAsync<MemberUnreachableException>(
            () => a.Messages.RequestAsync(new NodeId(999), Type, MessagePayload.Empty, cancellationToken: Token));
        await Assert.ThrowsAsync<MemberUnreachableException>(() => a.Messages.RequestAsync(a.Id, Type, MessagePayload.Empty, cancellationToken: Token));

        cluster.Network.Faults = new Faults { Drop = 1 };
        var request = a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token);
        b.State = MemberState.Dead;
        cluster.Publish();
        await Assert.ThrowsAsync<MemberUnreachableException>(() => request);

        Task<T> Fails<T>()
            where T : Exception =>
            Assert.ThrowsAsync<T>(() => cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token)));
    }

    /// <summary>
    /// The handler's token fires when the requester's time is over, so its exception and the requester's timeout race.
    /// A sample saw an error of the handler where most runs saw a timeout.
    /// </summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task Only_a_handler_cancelled_by_its_deadline_sends_no_answer(bool byDeadline, int answers)
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var running = new TaskCompletionSource();
        using var handler = b.Messages.HandleRequest(Type, async (_, token) =>
        {
            running.SetResult();
            await (byDeadline ? Task.Delay(Timeout.Infinite, token) : Task.FromCanceled(new CancellationToken(canceled: true)));
            return MessagePayload.Empty;
        });
        var connection = new RecordingConnection();
        var body = Envelope.EncodeBody(MessageMode.Request, Type, MessagePayload.Empty, cluster.Clock.GetUtcNow(), null, TimeSpan.FromSeconds(1));
        var header = new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Data, 0, b.ClusterHash, a.Self);
        b.Messages.Service.OnPacket(header, LanePacket.Of(header, b.Self, LanePacket.Call(body)), connection);
        await running.Task;
        b.Hanging = byDeadline ? 1 : 0;
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        await cluster.Run(Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Clock, Token));
        Assert.Equal(answers, connection.Replies);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cancellation_and_timeout_reach_the_remote_handler(bool cancel)
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var started = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        using var handler = b.Messages.HandleRequest(Type, async (_, cancellationToken) =>
        {
            using var registration = cancellationToken.Register(cancelled.SetResult);
            started.SetResult();
            await cancelled.Task;
            cancellationToken.ThrowIfCancellationRequested();
            return default;
        });
        using var source = new CancellationTokenSource();
        var request = a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: source.Token);
        await cluster.RunUntil(() => started.Task.IsCompleted);
        b.Hanging = 1;
        Assert.False(cancelled.Task.IsCompleted);
        if (cancel)
        {
            await source.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Run(request));
        }
        else
        {
            await Assert.ThrowsAsync<RequestTimeoutException>(() => cluster.Run(request));
        }

        await cluster.Run(cancelled.Task);
        Assert.Equal(0, a.Messages.Service.InFlight);
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        Assert.Equal(0, b.Messages.Service.Counters.HandlerErrors.Value);
    }

    [Fact]
    public async Task Only_the_requester_can_cancel_a_request()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var release = new TaskCompletionSource();
        var started = new TaskCompletionSource();
        using var handler = b.Messages.HandleRequest(Type, async (_, cancellationToken) =>
        {
            started.SetResult();
            await release.Task;
            return MessagePayload.FromText(cancellationToken.IsCancellationRequested ? "cancelled" : "done");
        });
        var request = a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token);
        await cluster.RunUntil(() => started.Task.IsCompleted);
        b.Hanging = 1;
        var header = new PacketHeader(1, PacketKind.Data, 0, b.ClusterHash, c.Self);
        b.Messages.Service.OnPacket(header, LanePacket.Of(header, b.Self, LanePacket.Cancel(1)), new RecordingConnection());
        release.SetResult();
        b.Hanging = 0;
        Assert.Equal("done", (await cluster.Run(request)).ReadText());
    }

    [Fact]
    public async Task Receipt_from_another_node_or_generation_is_ignored()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        cluster.Network.Cut = (_, _, _) => true;
        var send = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        foreach (var sender in new[] { c.Self, b.Self with { Generation = 99 } })
        {
            var header = new PacketHeader(1, PacketKind.Data, 0, a.ClusterHash, sender);
            a.Messages.Service.OnPacket(header, LanePacket.Of(header, a.Self, LanePacket.Receipt(1, new(SendOutcome.Handled))), new RecordingConnection());
        }

        Assert.Equal(SendOutcome.TimedOut, Assert.Single((await cluster.Run(send)).Targets).Outcome);
    }

    private sealed class RecordingConnection : ITransportConnection
    {
        public int Replies { get; private set; }

        public long Id => 1;

        public NodeEndpoint Peer => default;

        public NodeEndpoint RemoteEndpoint => default;

        public bool TrySend(ReadOnlySpan<byte> packet)
        {
            Replies += LanePacket.Has(packet, MessageKind.Reply) ? 1 : 0;
            return true;
        }

        public void Close(Exception? error)
        {
            // Nothing is open.
        }
    }
}
