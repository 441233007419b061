using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>A "shut down" message: its handler stops the node that runs it.</summary>
[Virtual]
public class StopInHandlerTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("message")]
    [InlineData("request")]
    [InlineData("topic")]
    [InlineData("stream")]
    [Real]
    public async Task StopAsync_in_a_handler_waits_for_other_handlers_only(string kind)
    {
        await using var cluster = new LocalCluster();
        var stopped = await cluster.AddAsync(options => options.StopTimeout = TimeSpan.FromMinutes(10)); // a stop that waits for its caller ends after that
        var sender = await cluster.AddAsync();
        var slow = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isSlowRunning = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isSlowCutOff = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var other = stopped.Messages.Handle(Type + 1, async (_, token) =>
        {
            isSlowRunning.SetResult();
            await slow.Task;
            isSlowCutOff.SetResult(token.IsCancellationRequested);
        });
        using var message = stopped.Messages.Handle(Type, async (_, _) => await StopAsync());
        using var request = stopped.Messages.HandleRequest(Type, async (_, _) =>
        {
            await StopAsync();
            return MessagePayload.Empty;
        });
        using var stream = stopped.Streams.Handle(Type, async (_, _) => await StopAsync());
        await using var topic = await stopped.Topics.SubscribeAsync("stop", async (_, _) => await StopAsync(), cancellationToken: Token);

        var waitsForSlow = sender.Messages
            .SendAsync(Target.Node(stopped.Id), Type + 1, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromMinutes(1) }, Token)
            .AsTask();
        await isSlowRunning.Task.InTime();
        Task sending = kind switch
        {
            "message" => sender.Messages.SendAsync(Target.Node(stopped.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask(),
            "request" => sender.Messages.RequestAsync(stopped.Id, Type, MessagePayload.Empty, cancellationToken: Token),
            "stream" => sender.Streams.OpenAsync(stopped.Id, Type, cancellationToken: Token),
            _ => sender.Topics.PublishAsync("stop", Type, MessagePayload.Empty, cancellationToken: Token).AsTask(),
        };

        await Awaiting.UntilAsync(() => stopped.State == GossipNodeState.Stopping);
        slow.SetResult();
        Assert.False(await isSlowCutOff.Task.InTime());
        Assert.True(await _ended.Task.InTime());

        // The answers race with the leave message.
        await Task.WhenAll(waitsForSlow, sending).ContinueWith(static _ => { }, Token, TaskContinuationOptions.None, TaskScheduler.Default).InTime();

        async Task StopAsync()
        {
            await stopped.StopAsync(Token);
            _ended.TrySetResult(stopped.State == GossipNodeState.Stopped);
        }
    }

    private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
