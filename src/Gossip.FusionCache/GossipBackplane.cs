using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.Fusion;

/// <summary>The backplane of one cache.</summary>
internal sealed class GossipBackplane(NotificationBus bus) : IFusionCacheBackplane
{
    private string _channel = "";

    public void Subscribe(BackplaneSubscriptionOptions options)
    {
        _channel = bus.Application is null ? options.ChannelName ?? "" : $"{bus.Application}/{options.ChannelName}";
        bus.Subscribe(this, _channel, bytes =>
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

    public ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        new(bus.PublishAsync(_channel, BackplaneMessage.ToByteArray(message), token));

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();
}
