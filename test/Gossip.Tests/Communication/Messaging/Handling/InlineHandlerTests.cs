using System.Collections.Concurrent;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>Handlers that the reading thread calls.</summary>
[Virtual]
public sealed class InlineHandlerTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Inline_handler_gets_messages_in_order()
    {
        const int messages = 400;
        var (cluster, a, b) = Start();
        cluster.Network.Faults = new Faults { Drop = 0.1, Duplicate = 0.1 };
        ConcurrentQueue<string> handled = [];
        using var handler = b.Messages.HandleInline<string>((text, sender) => handled.Enqueue(sender == a.Self ? text : "of another sender"));

        for (var i = 0; i < messages; i++)
        {
            Assert.True(a.Messages.TryPost(b.Id, $"{i}"));
        }

        await cluster.RunWithBriefFaultsUntil(() => a.Messages.Service.InFlight == 0);

        Assert.Equal(Enumerable.Range(0, messages).Select(static i => $"{i}"), handled);
    }

    [Fact]
    public async Task Inline_handler_with_a_type_number_gets_the_bytes()
    {
        var (cluster, a, b) = Start();
        byte[] received = [];
        using var handler = b.Messages.HandleInline(Type, (content, sender) => received = sender == a.Self ? content.ToArray() : []);

        var result = await cluster.Run(
            a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[] { 1, 2, 3 }), cancellationToken: Token).AsTask());

        Assert.True(result.Succeeded);
        Assert.Equal([1, 2, 3], received);
    }

    [Fact]
    public async Task Message_waits_for_an_earlier_one_that_middleware_holds_up()
    {
        var (cluster, a, b) = Start();
        var gate = new TaskCompletionSource();
        ConcurrentQueue<string> handled = [];
        using var handler = b.Messages.HandleInline<string>((text, _) => handled.Enqueue(text));
        b.Hanging = 1;
        using (b.Messages.Use(async (context, next, token) =>
        {
            await gate.Task;
            return await next(context, token);
        }))
        {
            a.Messages.TryPost(b.Id, "first");
            await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        }

        a.Messages.TryPost(b.Id, "second");
        await cluster.RunUntil(() => b.Messages.Service.WaitingMessages == 1 || !handled.IsEmpty);
        b.Hanging = 0;
        gate.SetResult();
        await cluster.RunUntil(() => a.Messages.Service.InFlight == 0);

        Assert.Equal(["first", "second"], handled);
    }

    [Fact]
    public async Task Message_fails_when_its_inline_handler_throws()
    {
        var (cluster, a, b) = Start();
        using var handler = b.Messages.HandleInline<string>(static (_, _) => throw new InvalidOperationException("no such item"));

        var failed = await cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), "tea", cancellationToken: Token).AsTask());
        var unreadable = await cluster.Run(
            a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask());

        Assert.Equal((SendOutcome.Failed, "no such item"), (failed.Targets[0].Outcome, failed.Targets[0].Error));
        Assert.Equal(SendOutcome.Failed, unreadable.Targets[0].Outcome);
    }

    private static (MessagingCluster Cluster, TestNode A, TestNode B) Start()
    {
        var cluster = MessagingCluster.Of(2);
        foreach (var node in cluster.Nodes)
        {
            node.Types.Register<string>(Type);
        }

        return (cluster, cluster.Nodes[0], cluster.Nodes[1]);
    }
}
