using Shop.Contracts;

namespace Shop.Silo;

/// <summary>Loads the prices into a new silo. The silo already gets messages when a startup task begins, so it misses no change.</summary>
internal sealed class PriceLoader(IGrainFactory grains, LocalPrices prices, ILogger<PriceLoader> logger) : IStartupTask
{
    public async Task Execute(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                prices.Apply(await grains.GetGrain<ICatalogGrain>(0).GetPricesAsync().WaitAsync(cancellationToken));
                return;
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                // Silos start in any order, so none may be able to host the catalog yet.
                logger.LogWarning("Waiting for the catalog, which needs a silo with the tag '{Tag}': {Reason}", SiloTags.Catalog, e.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            }
        }
    }
}
