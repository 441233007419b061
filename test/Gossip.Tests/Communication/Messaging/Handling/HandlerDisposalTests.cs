using Xunit;

namespace Gossip.Tests.Messaging;

[Virtual]
public sealed class HandlerDisposalTests
{
    private readonly MessagingCluster _cluster = new() { StopTimeout = TimeSpan.FromSeconds(10) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_disposal_waits_for_the_first_unless_a_handler_or_a_grain_calls_it(bool isSubscription)
    {
        var (sender, receiver) = (_cluster.Add([]), _cluster.Add([]));
        var mayEnd = new TaskCompletionSource();
        IAsyncDisposable? registration = null;
        if (isSubscription)
        {
            registration = await _cluster.Run(receiver.Topics.SubscribeAsync("jobs", HandleAsync, cancellationToken: Token));
            _ = sender.Topics.PublishAsync("jobs", "one", cancellationToken: Token).AsTask();
        }
        else
        {
            registration = (IAsyncDisposable)receiver.Messages.Handle(MessagingCluster.Type, HandleAsync);
            _ = sender.Messages.SendAsync(Target.Node(receiver.Id), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        }

        await PassAsync();
        Task[] disposals = [registration.DisposeAsync().AsTask(), registration.DisposeAsync().AsTask()];
        var likeGrain = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        await _cluster.Run(likeGrain.StartNew(() => registration.DisposeAsync().AsTask(), Token, TaskCreationOptions.None, likeGrain.Scheduler!).Unwrap());
        await PassAsync();
        Assert.DoesNotContain(disposals, static disposal => disposal.IsCompleted);

        mayEnd.SetResult();
        await PassAsync();
        Assert.All(disposals, static disposal => Assert.True(disposal.IsCompletedSuccessfully));

        async ValueTask HandleAsync(MessageContext context, CancellationToken token)
        {
            await mayEnd.Task;
            await registration!.DisposeAsync();
        }
    }

    private Task PassAsync() => _cluster.Run(Task.Delay(TimeSpan.FromSeconds(0.5), _cluster.Clock, Token));
}
