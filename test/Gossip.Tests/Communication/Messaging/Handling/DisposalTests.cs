using System.Collections.Concurrent;
using Gossip.Tests.Security;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>Disposing a handler or a subscription waits for its running calls, and answers or passes on the others.</summary>
[Virtual]
public class DisposalTests
{
    private const int Type = MessagingCluster.Type;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true, StopTimeout = TimeSpan.FromMinutes(10) };
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _events = [];
    private readonly TestNode _a;
    private readonly TestNode _b;

    public DisposalTests() => (_a, _b) = (_cluster.Add([]), _cluster.Add([]));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Real]
    public async Task Disposing_a_handler_waits_for_its_call_and_answers_the_waiting_ones(bool isAsync)
    {
        var handler = _b.Messages.Handle(Type, HangAsync, new HandlerOptions { MaxConcurrency = 1 });
        var (first, second) = (SendAsync(), SendAsync());
        await _cluster.RunUntil(() => _events.Count == 1 && _b.Messages.Service.WaitingMessages == 1);

        var disposing = isAsync ? ((IAsyncDisposable)handler).DisposeAsync().AsTask() : OnOwnThread(handler.Dispose);
        var noted = disposing.ContinueWith(_ => _events.Enqueue("disposed"), Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        Assert.Equal(SendOutcome.NoHandler, (await _cluster.Run(second)).Targets[0].Outcome);
        _release.SetResult();

        await _cluster.Run(noted);
        Assert.Equal(["began", "ended", "disposed"], _events);
        Assert.True((await _cluster.Run(first)).Succeeded);
    }

    [Fact]
    [Real]
    public async Task Disposing_an_inline_handler_waits_for_its_call()
    {
        Task? disposing = null;
        IDisposable handler = null!;
        handler = _b.Messages.HandleInline(Type, (_, _) =>
        {
            disposing = OnOwnThread(() =>
            {
                handler.Dispose();
                _events.Enqueue("disposed");
            });
            SpinWait.SpinUntil(() => _b.Messages.Service.Handlers.Find(Type, MessageVerb.Message) is []);
            Thread.Sleep(50); // lets a faulty disposal return first; a correct one passes however long this takes
            _events.Enqueue("ended");
        });

        Assert.True((await _cluster.Run(SendAsync())).Succeeded);
        await disposing!;
        Assert.Equal(["ended", "disposed"], _events);
    }

    [Fact]
    public async Task Handlers_and_subscriptions_can_dispose_of_themselves()
    {
        IDisposable handler = null!, inline = null!;
        IAsyncDisposable subscription = null!;
        handler = _b.Messages.Handle(Type, async (_, _) =>
        {
            await Task.Yield();
            handler.Dispose();
        });
        inline = _b.Messages.HandleInline(Type + 1, (_, _) => inline.Dispose());
        subscription = await _cluster.Run(_b.Topics.SubscribeAsync("t", (_, _) => subscription.DisposeAsync(), cancellationToken: Token));

        Assert.True((await _cluster.Run(SendAsync())).Succeeded);
        Assert.True((await _cluster.Run(SendAsync(Type + 1))).Succeeded);
        Assert.Equal(SendOutcome.Handled, (await _cluster.Run(PublishAsync())).Targets.Single().Outcome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Queue_group_passes_on_what_a_disposed_subscription_had_not_begun(bool withinTheNode)
    {
        const int Count = 10;
        var (group, taken) = (new SubscribeOptions { QueueGroup = "g", Ordering = MessageOrdering.BySender }, 0);
        var successor = withinTheNode ? _b : _cluster.Add([]);
        await _cluster.Run(_b.Topics.SubscribeAsync("t", static (_, _) => default, cancellationToken: Token)); // has handled them all, which must not matter
        var slow = await _cluster.Run(_b.Topics.SubscribeAsync("t", HangAsync, group, Token));
        await _cluster.Run(
            successor.Topics.SubscribeAsync("t", (_, _) => Interlocked.Increment(ref taken) > 0 ? default : throw new OverflowException(), group, Token));
        var publishing = Task.WhenAll(Enumerable.Range(0, Count).Select(_ => PublishAsync()));
        await _cluster.RunUntil(() => _events.Count == 1 && Volatile.Read(ref taken) == Count / 2 && _b.Messages.Service.WaitingMessages == (Count / 2) - 1);

        var disposing = slow.DisposeAsync().AsTask();
        await _cluster.RunUntil(() => Volatile.Read(ref taken) == Count - 1 && _cluster.Network.IsEmpty);
        Assert.False(disposing.IsCompleted);
        _release.SetResult();
        await _cluster.Run(disposing);

        Assert.Equal(["began", "ended"], _events);
        Assert.All(await _cluster.Run(publishing), static result => Assert.True(result.Succeeded, result.ToString()));
        Assert.Equal(Count - 1, taken);
    }

    [Fact]
    public async Task Disposal_gives_up_on_a_call_after_the_stop_timeout_and_says_so()
    {
        var lines = new ConcurrentQueue<string>();
        _b.Logger = new LogLines(lines.Enqueue);
        var subscription = await _cluster.Run(_b.Topics.SubscribeAsync("t", HangAsync, cancellationToken: Token));
        _ = PublishAsync();
        await _cluster.RunUntil(() => _events.Count == 1);

        var disposing = subscription.DisposeAsync().AsTask();
        _cluster.Clock.Advance(_cluster.StopTimeout);
        await _cluster.Run(disposing);

        Assert.Contains(lines, static line =>
            line.Contains("the subscription to 't' was disposed, but one of its calls is still running after 00:10:00", StringComparison.Ordinal));
    }

    private static Task OnOwnThread(Action action) => Task.Factory.StartNew(action, Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async ValueTask HangAsync(MessageContext context, CancellationToken token)
    {
        _events.Enqueue("began");
        await _release.Task;
        _events.Enqueue("ended");
    }

    private Task<SendResult> SendAsync(int type = Type) =>
        _a.Messages.SendAsync(Target.Node(_b.Id), type, MessagePayload.Empty, cancellationToken: Token).AsTask();

    private Task<PublishResult> PublishAsync() => _a.Topics.PublishAsync("t", "x", cancellationToken: Token).AsTask();
}
