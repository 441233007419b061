using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>Lanes that are full of their node's own messages.</summary>
[Virtual]
public class FullLaneTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Message_is_answered_while_its_target_sends_80_MB()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
        {
            node.Types.Register<string>(Type);
        }

        using var handler = a.Messages.HandleInline<string>(static (_, _) => { }); // at once, while the lane is full
        var payload = MessagePayload.FromBytes(new byte[4_000_000]);
        for (var i = 0; i < 20; i++)
        {
            _ = a.Messages.SendAsync(Target.Node(b.Id), Type + 1, payload, cancellationToken: Token).AsTask();
        }

        var answered = await cluster.Run(b.Messages.SendAsync(Target.Node(a.Id), "tea", cancellationToken: Token).AsTask());

        Assert.True(answered.Succeeded);
    }

    /// <summary>An ordered handler takes its messages in batches. Each answer makes room in the sender's window, also in the middle of a batch.</summary>
    [Fact]
    public async Task Ordered_handler_in_the_middle_of_a_batch_refuses_nothing_that_the_window_allows()
    {
        const int messages = 1500, slow = 10;
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b) = (cluster.Add([]), cluster.Add([]));
        var (first, middle, handled) = (new TaskCompletionSource(), new TaskCompletionSource(), 0);
        using var handler = b.Messages.Handle(
            Type,
            (_, _) => Interlocked.Increment(ref handled) switch { 1 => new(first.Task), slow => new(middle.Task), _ => default },
            new HandlerOptions { Ordering = MessageOrdering.BySender });
        var sends = Enumerable.Range(0, messages)
            .Select(_ => a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask())
            .ToArray();

        await cluster.RunUntil(() => cluster.Network.IsEmpty);
        first.SetResult();
        await cluster.RunUntil(() => sends[slow - 2].IsCompleted && !b.Messages.Service.IsBusy && cluster.Network.IsEmpty);
        middle.SetResult();

        Assert.All(await cluster.Run(Task.WhenAll(sends)), static result => Assert.True(result.Succeeded, result.Targets[0].Error));
    }

    /// <summary>
    /// The receiver drops its answers when it considers the sender dead. The sender must then ask whether the lane has space again.
    /// </summary>
    [Fact]
    public async Task Full_lane_has_room_again_after_its_answers_were_lost()
    {
        var cluster = MessagingCluster.Of(2, options: new MessagingOptions { HandlerConcurrency = 1, HandlerQueue = 1024 });
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var release = new TaskCompletionSource();
        using var handler = b.Messages.Handle(Type, async (_, _) => await release.Task);
        b.Hanging = 1;
        while (a.Messages.TryPost(b.Id, Type, MessagePayload.Empty))
        {
            // Until the lane is full.
        }

        await cluster.Run(Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, Token)); // the frames are acknowledged
        cluster.Network.Cut = (from, _, _) => from == b;
        release.SetResult();
        await cluster.RunUntil(() => b.Messages.Service.WaitingMessages == 0 && b.Messages.Service.RunningHandlers == 0);
        a.State = MemberState.Dead;
        b.See(version: 100, cluster.Nodes);
        a.State = MemberState.Alive;
        b.See(version: 101, cluster.Nodes);
        cluster.Network.Cut = (_, _, _) => false;
        await cluster.Run(Task.Delay(TimeSpan.FromSeconds(30), cluster.Clock, Token));

        Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
    }
}
