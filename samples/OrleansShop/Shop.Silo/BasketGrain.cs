using Gossip;
using Orleans.Clustering.Gossip;
using Shop.Contracts;

namespace Shop.Silo;

/// <summary>Keeps its products only in memory. They survive a drain, because the grain takes them to its next silo.</summary>
/// <remarks>A grain with <c>IPersistentState</c> needs no code for that.</remarks>
[RequireTag(SiloTags.Packing)]
internal sealed class BasketGrain(IGossipMembers members) : Grain, IBasketGrain, IGrainMigrationParticipant
{
    private const string ProductsKey = "products";

    private string[] _products = [];

    public Task<Basket> AddAsync(string product)
    {
        _products = [.. _products, product];
        return Task.FromResult(new Basket(members.View.Local.Name, _products));
    }

    public void OnDehydrate(IDehydrationContext dehydrationContext) => dehydrationContext.TryAddValue(ProductsKey, _products);

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        rehydrationContext.TryGetValue(ProductsKey, out string[]? products);
        _products = products ?? [];
    }
}
