using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Xunit;
using static Gossip.Tests.Messaging.Topics.TopicActs;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Subscriptions that share their publications, between real nodes.</summary>
[Virtual]
public class QueueGroupTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Real]
    public async Task Queue_group_handles_each_publication_once_and_shares_evenly()
    {
        const int Publications = 300;
        await using var cluster = await LocalCluster.StartAsync(3);
        var handled = new ConcurrentDictionary<string, List<NodeId>>();
        var others = 0;
        foreach (var node in cluster.Nodes)
        {
            await node.Topics.SubscribeAsync("work.*", Take, new SubscribeOptions { QueueGroup = "workers" }, Token);
            await node.Topics.SubscribeAsync("work.>", Take, new SubscribeOptions { QueueGroup = "workers" }, Token); // the same group once more
            await node.Topics.SubscribeAsync("work.>", (_, _) => Count(), cancellationToken: Token);

            ValueTask Take(MessageContext context, CancellationToken token)
            {
                var takers = handled.GetOrAdd(context.ReadText(), static _ => []);
                lock (takers)
                {
                    takers.Add(node.Id);
                }

                return default;
            }
        }

        var publishers = cluster.Nodes.ToArray();
        await Parallel.ForEachAsync(Enumerable.Range(0, Publications), Token, async (i, token) =>
        {
            var result = await publishers[i % 3].Topics.PublishAsync("work.item", Type, MessagePayload.FromText($"{i}"), cancellationToken: token);
            Assert.True(result.Succeeded);
            Assert.Equal("workers", Assert.Single(result.Targets, target => target.QueueGroup is not null).QueueGroup);
        });

        Assert.Equal(Publications, handled.Count);
        Assert.All(handled.Values, takers => Assert.Single(takers));
        Assert.Equal(3 * Publications, others);
        var shares = handled.Values.CountBy(takers => takers[0]).ToArray();
        Assert.Equal(3, shares.Length);
        Assert.All(shares, share => Assert.InRange(share.Value, Publications / 3 - 10, (Publications / 3) + 10)); // each publisher goes round

        ValueTask Count()
        {
            Interlocked.Increment(ref others);
            return default;
        }
    }

    [Fact]
    public async Task Queue_group_tries_another_node_after_a_refusal_not_a_failure()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, c) = Three(cluster);
        var group = new SubscribeOptions { QueueGroup = "g", InboxCapacity = 1 };
        await using var inboxes = await b.Topics.OpenInboxAsync("t", group, Token);
        var heard = new ConcurrentQueue<string>();
        await c.Topics.SubscribeAsync("t", Hearing(heard, "c"), group, Token);
        for (var i = 0; i < 4; i++)
        {
            Assert.True((await PublishAsync(a, "t")).Succeeded); // two of them were the inbox's turn, which has room for one
        }

        Assert.Equal((1, 3), (inboxes.Count, heard.Count));
        Assert.Equal(1, a.Topics.Counters.Failovers.Value);

        var calls = 0;
        var failing = new SubscribeOptions { QueueGroup = "failing" };
        foreach (var node in cluster.Nodes)
        {
            await node.Topics.SubscribeAsync("f", Fail, failing, Token);
        }

        var result = Assert.Single((await PublishAsync(a, "f")).Targets);
        Assert.Equal(("failing", SendOutcome.Failed, 1), (result.QueueGroup, result.Outcome, calls));

        ValueTask Fail(MessageContext context, CancellationToken token)
        {
            Interlocked.Increment(ref calls);
            throw new InvalidOperationException("no");
        }
    }

    [Fact]
    public async Task Queue_group_tries_another_node_when_one_is_killed()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, c) = Three(cluster);
        var heard = new ConcurrentQueue<string>();
        var group = new SubscribeOptions { QueueGroup = "g" };
        await b.Topics.SubscribeAsync("t", Hearing(heard, "b"), group, Token);
        await c.Topics.SubscribeAsync("t", Hearing(heard, "c"), group, Token);
        await cluster.KillAsync(b);
        await b.RuntimeOrNull!.Transport.DisposeAsync(); // no node listens there from now on

        // Until its death is known each second one is its turn. What went into a connection that then broke may have been handled, for all that is known.
        var lost = 0;
        for (var i = 0; i < 20; i++)
        {
            var result = Assert.Single(
                (await a.Topics.PublishAsync("t", Type, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromSeconds(20) }, Token)).Targets);
            Assert.True(result.Succeeded || result.Outcome is SendOutcome.Left or SendOutcome.TimedOut, $"{result}");
            lost += result.Succeeded ? 0 : 1;
        }

        Assert.Equal(20 - lost, heard.Count);
        Assert.InRange(lost, 0, 2);
        Assert.DoesNotContain("b t", heard);
    }
}
