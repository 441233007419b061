using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Helpers for the tests of topics.</summary>
internal static class TopicActs
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static (GossipNode A, GossipNode B, GossipNode C) Three(LocalCluster cluster) =>
        cluster.Nodes.ToArray() is [var a, var b, var c] ? (a, b, c) : throw new InvalidOperationException();

    public static Func<MessageContext, CancellationToken, ValueTask> Hearing(ConcurrentQueue<string> heard, string name) => (context, _) =>
    {
        heard.Enqueue($"{name} {context.Topic}");
        return default;
    };

    public static Task<IAsyncDisposable> SubscribeAsync(GossipNode node, string pattern, ConcurrentQueue<string> heard, string name) =>
        node.Topics.SubscribeAsync(pattern, Hearing(heard, name), cancellationToken: Token);

    public static ValueTask<PublishResult> PublishAsync(GossipNode node, string topic) =>
        node.Topics.PublishAsync(topic, Type, MessagePayload.Empty, cancellationToken: Token);

    public static IEnumerable<(NodeId Node, SendOutcome Outcome)> Outcomes(PublishResult result) =>
        result.Targets.Select(target => (target.Target.Id, target.Outcome));

    public static IEnumerable<(NodeId Node, SendOutcome Outcome)> Handled(params GossipNode[] nodes) =>
        nodes.Select(node => (node.Id, SendOutcome.Handled)).OrderBy(one => one.Id);

    public static string[] Taken(ConcurrentQueue<string> heard)
    {
        var taken = heard.Order(StringComparer.Ordinal).ToArray();
        heard.Clear();
        return taken;
    }
}
