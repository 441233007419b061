using System.Collections.Immutable;
using Gossip;
using Orleans.Clustering.Gossip;
using Shop.Contracts;

namespace Shop.Silo;

[RequireTag(SiloTags.Catalog)]
internal sealed class CatalogGrain([PersistentState("prices", CatalogGrain.Storage)] IPersistentState<CatalogState> catalog, IGossipMessaging messaging)
    : Grain, ICatalogGrain
{
    public const string Storage = "catalog";

    private PriceList Current => new(catalog.State.Version, catalog.State.Prices.ToImmutableDictionary());

    public Task<PriceList> GetPricesAsync() => Task.FromResult(Current);

    public async Task SetPriceAsync(string product, decimal price)
    {
        catalog.State.Prices[product] = price;
        catalog.State.Version++;
        try
        {
            await catalog.WriteStateAsync();
        }
        catch
        {
            DeactivateOnIdle(); // or a starting silo could load a price that was never saved
            throw;
        }

        // A silo that has died meanwhile loads the prices when it starts again.
        var result = await messaging.SendAsync(Target.Silos(), Current);
        result.EnsureHandled();
    }
}

[GenerateSerializer, Alias("catalog-state")]
internal sealed class CatalogState
{
    [Id(0)]
    public long Version { get; set; }

    [Id(1)]
    public Dictionary<string, decimal> Prices { get; set; } = [];
}
