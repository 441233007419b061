using Gossip;
using Orleans.Clustering.Gossip;

namespace Quickstart;

[GenerateSerializer, Alias("price-changed")]
internal sealed record PriceChanged(string Product, decimal Price);

internal interface IProductGrain : IGrainWithStringKey
{
    Task<SendResult> SetPriceAsync(decimal price);

    Task<string> GetSiloNameAsync();
}

/// <summary>Runs on a silo with the tag "shop", and sends each new price to all silos with the tag "web".</summary>
[RequireTag("shop")]
internal sealed class ProductGrain(IGossipMessaging messaging, IGossipMembers members) : Grain, IProductGrain
{
    public async Task<SendResult> SetPriceAsync(decimal price)
    {
        var result = await messaging.SendAsync(Target.Silos("web"), new PriceChanged(this.GetPrimaryKeyString(), price));
        result.EnsureHandled();
        return result;
    }

    public Task<string> GetSiloNameAsync() => Task.FromResult(members.View.Local.Name);
}

/// <summary>Handles the message on each silo that receives it. A web server would update its cache here.</summary>
internal sealed class PriceHandler(IGossipMembers members) : IMessageHandler<PriceChanged>
{
    public ValueTask HandleAsync(PriceChanged message, MessageContext context, CancellationToken cancellationToken)
    {
        Console.WriteLine($"  {members.View.Local.Name} received: {message.Product} costs {message.Price}");
        return ValueTask.CompletedTask;
    }
}
