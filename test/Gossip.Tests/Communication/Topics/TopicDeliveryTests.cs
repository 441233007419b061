using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Xunit;
using static Gossip.Tests.Messaging.Topics.TopicActs;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Tests how publications pass through inbound middleware.</summary>
[Virtual]
public sealed class TopicDeliveryTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Middleware_sees_publications_but_no_internal_messages()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var seen = new ConcurrentQueue<(int, string?)>();
        using var middleware = b.Messages.Use((context, next, token) =>
        {
            seen.Enqueue((context.Type, context.Topic));
            return next(context, token);
        });
        using var rule = b.Messages.RequireSenderTag(Type, "admin");
        await b.Topics.SubscribeAsync("t", (_, _) => default, cancellationToken: Token);
        await using var inbox = await b.Topics.OpenInboxAsync("i", new SubscribeOptions { InboxCapacity = 1 }, Token);
        Assert.Equal(SendOutcome.Failed, Assert.Single((await PublishAsync(a, "t")).Targets).Outcome);
        Assert.True((await a.Topics.PublishAsync("t", Type + 1, MessagePayload.Empty, cancellationToken: Token)).Succeeded);
        Assert.Equal([(Type, "t"), (Type + 1, "t")], seen);

        // What middleware holds back takes no place.
        Assert.Equal(SendOutcome.Failed, Assert.Single((await PublishAsync(a, "i")).Targets).Outcome);
        Assert.True((await a.Topics.PublishAsync("i", Type + 1, MessagePayload.Empty, cancellationToken: Token)).Succeeded);
        Assert.Equal(1, inbox.Count);
    }

    [Fact]
    public async Task Inbox_does_not_fill_up_when_middleware_shrinks_payloads()
    {
        const int size = 2_100_000;
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(static options => options.Messaging.HandlerBytes = 2 * size);
        using var middleware = node.Messages.Use(static (context, next, token) => next(WithoutPayload(context), token));
        await using var inbox = await node.Topics.OpenInboxAsync("t", cancellationToken: Token);

        for (var i = 0; i < 4; i++)
        {
            Assert.True((await node.Topics.PublishAsync("t", Type, MessagePayload.FromBytes(new byte[size]), cancellationToken: Token)).Succeeded);
        }

        static MessageContext WithoutPayload(MessageContext context) => new()
        {
            Sender = context.Sender,
            Type = context.Type,
            Verb = context.Verb,
            Id = context.Id,
            Created = context.Created,
            Delivery = context.Delivery,
            Headers = context.Headers,
            Payload = MessagePayload.Empty,
        };
    }
}
