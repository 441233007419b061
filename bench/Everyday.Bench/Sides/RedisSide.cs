using StackExchange.Redis;

namespace Everyday.Bench.Sides;

/// <summary>Redis' publish and subscribe, without encryption or metrics. The server acknowledges a publication, not the subscriber.</summary>
internal sealed class RedisSide : Side
{
    private ISubscriber _redis = null!;

    public override async Task StartAsync(AgentSettings settings)
    {
        _redis = (await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{settings.Ports[0]}")).GetSubscriber();
        if (settings.Number == 1)
        {
            await _redis.SubscribeAsync(RedisChannel.Pattern(PatternOf(One)), (_, _) => Count());
        }
    }

    public override Call Prepare(Work work)
    {
        var channel = RedisChannel.Literal(One);
        return async _ => await _redis.PublishAsync(channel, Body) > 0;
    }
}
