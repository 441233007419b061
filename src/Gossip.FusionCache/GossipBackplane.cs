using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.Fusion;

/// <summary>The backplane of one cache.</summary>
internal sealed class GossipBackplane(NotificationBus bus) : IFusionCacheBackplane
{
    /// <summary>FusionCache may subscribe in the background, and publish before that.</summary>
    private readonly TaskCompletionSource<string> _channel = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Subscribe(BackplaneSubscriptionOptions options)
    {
        var channel = bus.Application is null ? options.ChannelName ?? "" : $"{bus.Application}/{options.ChannelName}";
        _channel.TrySetResult(channel);
        bus.Subscribe(this, channel, bytes =>
        {
            var message = BackplaneMessage.FromByteArray(bytes);
            if (options.IncomingMessageHandlerAsync is { } receiveAsync)
            {
                return receiveAsync(message);
            }

            options.IncomingMessageHandler?.Invoke(message);
            return ValueTask.CompletedTask;
        });
    }

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options)
    {
        Subscribe(options);
        return ValueTask.CompletedTask;
    }

    public void Unsubscribe() => bus.Unsubscribe(this);

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    public async ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        var channel = await _channel.Task.WaitAsync(token).ConfigureAwait(false);
        await bus.PublishAsync(channel, BackplaneMessage.ToByteArray(message), token).ConfigureAwait(false);
    }

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();
}
