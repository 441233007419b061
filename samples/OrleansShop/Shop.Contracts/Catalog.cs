using System.Collections.Immutable;
using Gossip;

namespace Shop.Contracts;

/// <summary>Owns the prices. There is one catalog, with the key 0.</summary>
[Alias("catalog")]
public interface ICatalogGrain : IGrainWithIntegerKey
{
    Task<PriceList> GetPricesAsync();

    /// <summary>Saves a price, and sends the new list to all silos.</summary>
    /// <exception cref="GossipSendException">The price is saved, but a silo may lack it. Call again.</exception>
    Task SetPriceAsync(string product, decimal price);
}

/// <summary>The message that refreshes a silo. It has all prices, so it also makes up for a message that the silo missed.</summary>
[GenerateSerializer, Alias("price-list")]
public sealed record PriceList(long Version, ImmutableDictionary<string, decimal> Prices);

/// <summary>Asks a silo for the price that it has in memory.</summary>
[GenerateSerializer, Alias("price-query")]
public sealed record PriceQuery(string Product) : IGossipRequest<Quote>;

[GenerateSerializer, Alias("quote")]
public sealed record Quote(string Silo, decimal? Price);
