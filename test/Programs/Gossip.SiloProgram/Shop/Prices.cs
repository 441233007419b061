namespace Gossip.SiloProgram.Shop;

[GenerateSerializer]
[Alias("price")]
internal sealed record Price(int Amount);

internal sealed class Prices : IMessageHandler<Price>
{
    public ValueTask HandleAsync(Price message, MessageContext context, CancellationToken cancellationToken) => ValueTask.CompletedTask;
}
