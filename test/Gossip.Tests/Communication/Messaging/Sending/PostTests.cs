using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Fire-and-forget messages of <c>GossipMessaging</c>.</summary>
[Virtual]
public class PostTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Posted_and_sent_messages_are_handled_once_in_the_order_of_the_calls()
    {
        const int messages = 500;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Network.Faults = new Faults { Drop = 0.1, Duplicate = 0.1 };
        ConcurrentQueue<string> handled = [];
        using var handler = b.Messages.Handle(
            Type,
            (context, _) =>
            {
                handled.Enqueue(context.ReadText());
                return default;
            },
            new HandlerOptions { Ordering = MessageOrdering.BySender });

        for (var i = 0; i < messages; i++)
        {
            if (i % 10 == 9)
            {
                _ = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromText($"{i}"), cancellationToken: Token).AsTask();
            }
            else
            {
                Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.FromText($"{i}")));
            }
        }

        await cluster.RunWithBriefFaultsUntil(() => a.Messages.Service.InFlight == 0);

        Assert.Equal(Enumerable.Range(0, messages).Select(static i => $"{i}"), handled);
    }

    [Fact]
    public async Task Messages_of_one_frame_free_their_places_one_by_one_in_any_order()
    {
        const int messages = 150;
        var cluster = MessagingCluster.Of(2, options: new MessagingOptions { MaxPending = messages });
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var ends = Enumerable.Range(0, messages).Select(static _ => new TaskCompletionSource()).ToArray();
        using var handler = b.Messages.Handle(Type, (context, _) => new ValueTask(ends[context.Payload.Encoded.Span[0]].Task));
        a.Gathers = true;
        Assert.Equal(messages, PostUntilRefused(a, b));

        var order = Enumerable.Range(0, messages).ToArray();
        new Random(1).Shuffle(order);
        var open = messages;
        foreach (var some in order.Chunk(25))
        {
            Array.ForEach(some, index => ends[index].SetResult());
            open -= some.Length;
            await cluster.RunUntil(() => a.Messages.Service.InFlight <= open).InTime();
            Assert.Equal(open, a.Messages.Service.InFlight);
        }

        Assert.Equal(messages, PostUntilRefused(a, b));
    }

    [Fact]
    public async Task Messages_of_one_frame_that_timed_out_are_never_handled_and_free_their_places()
    {
        const int messages = 100;
        var cluster = MessagingCluster.Of(2, options: new MessagingOptions { MaxPending = messages + 1 });
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.HandleInline(Type, (_, _) => Interlocked.Increment(ref handled));
        a.Gathers = true;
        cluster.Network.Faults = new Faults { Drop = 1 };

        // Keeps the frames.
        var patient = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromHours(1) }, Token).AsTask();
        Assert.Equal(messages, PostUntilRefused(a, b));

        await cluster.RunUntil(() => a.Messages.Service.InFlight == 1);
        cluster.Network.Faults = new Faults();
        await cluster.Run(patient);
        await cluster.RunUntil(() => cluster.Network.IsEmpty);

        Assert.Equal(1, handled);
        Assert.Equal(messages + 1, PostUntilRefused(a, b));
    }

    [Fact]
    [Real]
    public void Posting_thread_sends_a_backlog_itself_when_no_other_thread_does()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var payload = MessagePayload.FromBytes(new byte[100_000]);
        a.Gathers = true;

        Assert.True(a.Messages.TryPost(b.Id, Type, payload));
        Assert.Equal(0, cluster.Network.Frames);
        Assert.True(a.Messages.TryPost(b.Id, Type, payload));
        Assert.Equal(2, cluster.Network.Frames);
    }

    [Fact]
    public async Task Message_is_refused_while_too_many_are_unfinished()
    {
        var cluster = MessagingCluster.Of(2, options: new MessagingOptions { MaxPending = 2 });
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });

        Assert.Equal([true, true, false], [Post(), Post(), Post()]);
        await cluster.RunUntil(() => a.Messages.Service.InFlight == 0);
        Assert.True(Post());
        await cluster.RunUntil(() => a.Messages.Service.InFlight == 0);
        Assert.Equal(3, handled);

        bool Post() => a.Messages.TryPost(b.Id, Type, MessagePayload.Empty);
    }

    /// <summary>With middleware, traces or metrics, messages take another way.</summary>
    [Theory]
    [InlineData(false, 0, 1024)]
    [InlineData(true, 0, 1024)]
    [InlineData(false, 4_000_000, 17)]
    [InlineData(true, 4_000_000, 17)]
    public void Message_is_refused_while_too_many_or_64_MiB_are_not_there(bool hasMiddleware, int size, int accepted)
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var middleware = hasMiddleware ? a.Messages.UseOutbound(static (message, next, token) => next(message, token)) : null;
        var payload = MessagePayload.FromBytes(new byte[size]);

        Assert.Equal(accepted, Enumerable.Range(0, accepted + 1).TakeWhile(_ => a.Messages.TryPost(b.Id, Type, payload)).Count());
    }

    [Fact]
    public void Message_to_itself_or_an_unknown_node_is_refused()
    {
        var node = MessagingCluster.Of(1).Nodes[0];

        Assert.False(node.Messages.TryPost(node.Id, Type, MessagePayload.Empty));
        Assert.False(node.Messages.TryPost(new NodeId((UInt128)99), Type, MessagePayload.Empty));
    }

    [Fact]
    public async Task Accepted_message_is_handled_when_the_node_stops_and_later_ones_throw()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });

        Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
        await cluster.Run(a.Messages.Service.DrainAsync(Token));

        Assert.Equal(1, handled);
        Assert.Throws<GossipStoppedException>(() => a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
    }

    private static int PostUntilRefused(TestNode from, TestNode to) =>
        Enumerable.Range(0, byte.MaxValue).TakeWhile(index => from.Messages.TryPost(to.Id, Type, MessagePayload.FromBytes(new[] { (byte)index }))).Count();
}
