using Xunit;

namespace Gossip.Tests.Messaging;

[Virtual]
public class DrainTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Draining_finishes_handlers_and_sends_and_refuses_new_ones()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var release = new TaskCompletionSource();
        using var handler = b.Messages.Handle(Type, async (_, _) => await release.Task);
        using var back = a.Messages.Handle(Type, (_, _) => default);
        b.Hanging = 1;
        var incoming = a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        var outgoing = b.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask();

        var drain = b.Messages.Service.DrainAsync(Token);
        await Assert.ThrowsAsync<GossipStoppedException>(() => b.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        await Assert.ThrowsAsync<GossipStoppedException>(() => b.Messages.RequestAsync(a.Id, Type, MessagePayload.Empty, cancellationToken: Token));
        var refused = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        Assert.Equal(new TargetResult(b.Self, SendOutcome.Refused, "stopping"), Assert.Single(refused.Targets));
        Assert.False(drain.IsCompleted);
        release.SetResult();
        b.Hanging = 0;
        Assert.True((await cluster.Run(incoming)).Succeeded);
        Assert.True((await cluster.Run(outgoing)).Succeeded);
        await cluster.Run(drain);
    }

    [Fact]
    [Real]
    public async Task Draining_waits_for_an_inline_handler_and_sends_its_answer()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
        {
            node.Types.Register<string>(Type);
        }

        using var started = new SemaphoreSlim(0);
        using var release = new ManualResetEventSlim();
        using var handler = b.Messages.HandleInline<string>((_, _) =>
        {
            started.Release();
            release.Wait(Token);
        });
        var send = a.Messages.SendAsync(Target.Node(b.Id), "tea", cancellationToken: Token).AsTask();
        var reading = Task.Run(cluster.Network.Step, Token);
        await started.WaitAsync(Token);

        var drain = b.Messages.Service.DrainAsync(Token);
        Assert.False(drain.IsCompleted);
        release.Set();
        await reading;
        await cluster.Run(drain);

        Assert.True((await cluster.Run(send)).Succeeded);
    }

    [Fact]
    public async Task Drain_deadline_ends_unfinished_work_and_stops_sending()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 1 });
        var cancelled = new TaskCompletionSource();
        var ran = 0;
        using var handler = b.Messages.Handle(Type, async (_, cancellationToken) =>
        {
            ran++;
            using var registration = cancellationToken.Register(cancelled.SetResult);
            await cancelled.Task;
        });
        var sends = Enumerable.Range(0, 2)
            .Select(_ => a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask())
            .ToArray();
        await cluster.RunUntil(() => ran == 1 && cluster.Network.IsEmpty);
        b.Hanging = 1;
        cluster.Network.Cut = (from, _, _) => from == b;
        var own = b.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        var asked = b.Messages.RequestAsync(a.Id, Type, MessagePayload.Empty, cancellationToken: Token);

        using var deadline = new CancellationTokenSource();
        var drain = b.Messages.Service.DrainAsync(deadline.Token);
        Assert.False(drain.IsCompleted);
        cluster.Network.Cut = (_, _, _) => false;
        await deadline.CancelAsync();
        await drain;
        Assert.Equal(SendOutcome.TimedOut, Assert.Single((await own).Targets).Outcome);
        await Assert.ThrowsAsync<RequestTimeoutException>(() => asked);
        await cancelled.Task;
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        var outcomes = (await cluster.Run(Task.WhenAll(sends))).Select(result => Assert.Single(result.Targets).Outcome);
        Assert.Equal([SendOutcome.Refused, SendOutcome.TimedOut], outcomes.Order());
        Assert.Equal(1, ran);
        cluster.Network.Cut = (from, _, _) =>
        {
            Assert.NotEqual(b, from);
            return true;
        };
        b.Messages.Service.OnViewChanged(b.View);
        cluster.Clock.Advance(TimeSpan.FromMinutes(1));
    }
}
