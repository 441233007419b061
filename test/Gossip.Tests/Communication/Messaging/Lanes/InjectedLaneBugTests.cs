using System.Collections.Concurrent;
using Gossip.Simulation.Messages;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>Each check of lanes fails when the nodes have the bug that it should find.</summary>
[Virtual]
public class InjectedLaneBugTests
{
    private const int Type = MessagingCluster.Type;

    private static readonly HandlerOptions InOrder = new() { Ordering = MessageOrdering.BySender };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Repeated_frame_is_handled_twice_only_with_an_injected_bug(bool hasBug)
    {
        const int messages = 100;
        var cluster = MessagingCluster.Of(2, seed: 3);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Network.Bug = hasBug ? new ForgottenFrames() : null;
        cluster.Network.Faults = new Faults { Duplicate = 0.5 };
        var handled = new ConcurrentQueue<string>();
        using var handler = Note(b, handled);

        await cluster.Run(Task.WhenAll(Enumerable.Range(0, messages).Select(i => SendAsync(a, b, $"{i}"))));
        cluster.Network.Faults = new Faults { Drop = 0.3 }; // so that some are sent again
        await cluster.Run(Task.WhenAll(Enumerable.Range(messages, messages).Select(i => SendAsync(a, b, $"{i}"))));
        await cluster.RunUntil(() => cluster.Network.IsEmpty && b.Messages.Service.RunningHandlers == 0);

        Assert.Equal(hasBug, handled.Distinct(StringComparer.Ordinal).Count() < handled.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Send_succeeds_before_its_handler_ends_only_with_an_injected_bug(bool hasBug)
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Network.Bug = hasBug ? new HastyReceipts() : null;
        var release = new TaskCompletionSource();
        using var hang = b.Messages.Handle(Type + 1, async (_, _) => await release.Task);
        using var handler = Note(b, []);
        b.Hanging = 1;
        var slow = a.Messages.SendAsync(Target.Node(b.Id), Type + 1, MessagePayload.Empty, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        Assert.True((await cluster.Run(SendAsync(a, b, "quick"))).Succeeded);

        // Another thread completes the task of an answered send.
        await cluster.RunUntil(() => cluster.Network.IsEmpty && (a.Messages.Service.InFlight > 0 || slow.IsCompleted));

        Assert.Equal(hasBug, slow.IsCompleted);
        b.Hanging = 0;
        release.SetResult();
        Assert.True((await cluster.Run(slow)).Succeeded);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sends_fail_for_lack_of_lane_space_only_with_an_injected_bug(bool hasBug)
    {
        const int messages = 1500; // more than a node may send before it learns of finished ones
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Network.Bug = hasBug ? new LostGrants() : null;
        using var handler = Note(b, []);

        var results = await cluster.Run(Task.WhenAll(Enumerable.Range(0, messages).Select(i => SendAsync(a, b, $"{i}"))));

        Assert.Equal(hasBug, results.Any(static result => !result.Succeeded));
    }

    private static IDisposable Note(TestNode node, ConcurrentQueue<string> handled) => node.Messages.Handle(
        Type,
        (context, _) =>
        {
            handled.Enqueue(context.ReadText());
            return default;
        },
        InOrder);

    private static Task<SendResult> SendAsync(TestNode from, TestNode to, string text) =>
        from.Messages.SendAsync(Target.Node(to.Id), Type, MessagePayload.FromText(text), cancellationToken: Token).AsTask();
}
