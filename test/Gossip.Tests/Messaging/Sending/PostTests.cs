using System.Collections.Concurrent;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Messages whose senders wait for nothing.</summary>
public class PostTests
{
    private const int Type = TestCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Posted_and_sent_messages_are_handled_once_in_the_order_of_the_calls(bool hasLanes)
    {
        const int messages = 500;
        var cluster = TestCluster.Of(2, hasLanes: hasLanes);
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

        await cluster.RunWithBriefFaultsUntil(() => a.Messages.InFlight == 0);

        Assert.Equal(Enumerable.Range(0, messages).Select(static i => $"{i}"), handled);
    }

    [Fact]
    public async Task Message_is_refused_while_too_many_are_unfinished()
    {
        var cluster = TestCluster.Of(2, options: new MessagingOptions { MaxPending = 2 });
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });

        Assert.Equal([true, true, false], [Post(), Post(), Post()]);
        await cluster.RunUntil(() => a.Messages.InFlight == 0);
        Assert.True(Post());
        await cluster.RunUntil(() => a.Messages.InFlight == 0);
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
        var cluster = TestCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var middleware = hasMiddleware ? a.Messages.UseOutbound(static (message, next, token) => next(message, token)) : null;
        var payload = MessagePayload.FromBytes(new byte[size]);

        Assert.Equal(accepted, Enumerable.Range(0, accepted + 1).TakeWhile(_ => a.Messages.TryPost(b.Id, Type, payload)).Count());
    }

    [Fact]
    public void Message_to_itself_or_an_unknown_node_is_refused()
    {
        var node = TestCluster.Of(1).Nodes[0];

        Assert.False(node.Messages.TryPost(node.Id, Type, MessagePayload.Empty));
        Assert.False(node.Messages.TryPost(new NodeId((UInt128)99), Type, MessagePayload.Empty));
    }

    [Fact]
    public async Task Accepted_message_is_handled_when_the_node_stops_and_later_ones_throw()
    {
        var cluster = TestCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });

        Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
        await cluster.Run(a.Messages.DrainAsync(Token));

        Assert.Equal(1, handled);
        Assert.Throws<GossipStoppedException>(() => a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
    }
}
