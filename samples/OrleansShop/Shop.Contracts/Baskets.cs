namespace Shop.Contracts;

/// <summary>The basket of the customer whose name is the key.</summary>
[Alias("basket")]
public interface IBasketGrain : IGrainWithStringKey
{
    Task<Basket> AddAsync(string product);
}

[GenerateSerializer, Alias("basket-content")]
public sealed record Basket(string Silo, string[] Products);
