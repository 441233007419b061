using System.Net;
using System.Text.Json;
using Shop.Contracts;
using Xunit;

namespace Shop.Tests;

/// <summary>Uses the shop through its web client. A cluster takes seconds to start, so the steps of the test share one.</summary>
public sealed class ShopTests : IDisposable
{
    /// <summary>Only keeps a failing test from hanging.</summary>
    private readonly CancellationTokenSource _deadline = new();

    private CancellationToken Token => _deadline.Token;

    [Theory]
    [InlineData("Gossip", Traits = ["Table", "gossip"])]
    [InlineData("Redis", Traits = ["Table", "redis"])]
    public async Task Shop_refreshes_prices_steers_orders_and_survives_a_drain_and_a_crash(string table)
    {
        await using var shop = new ShopCluster(table);
        await shop.StartAsync(TestContext.Current.CancellationToken);
        _deadline.CancelAfter(TimeSpan.FromMinutes(4));
        await WaitForSilosAsync(shop, silos => silos.Count(silo => silo.Backlog == 0) == 3);

        await NewPriceReachesEachSiloAsync(shop);
        await ReviewReachesItsGrainAsync(shop);
        await OrdersAvoidTheBusySiloAsync(shop);
        await DrainedSiloHandsOverItsBasketAsync(shop);
        await CrashedSiloReturnsWithThePricesAsync(shop);
    }

    public void Dispose() => _deadline.Dispose();

    private async Task NewPriceReachesEachSiloAsync(ShopCluster shop)
    {
        Assert.Equal(HttpStatusCode.NoContent, await SetPriceAsync(shop, "tea", 3));

        // No wait: the call has returned after the handlers of all silos.
        Assert.Equal([new("ana", 3), new("ben", 3), new("cy", 3)], await GetAsync<Quote>(shop, "/prices/tea"));
    }

    private async Task ReviewReachesItsGrainAsync(ShopCluster shop)
    {
        using var response = await shop.Web.PutAsync("/reviews/tea/eve/5", null, Token);
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        while (await GetAsync<Review>(shop, "/reviews/tea") is not [{ Customer: "eve", Stars: 5 }])
        {
            await Task.Delay(200, Token);
        }
    }

    private async Task OrdersAvoidTheBusySiloAsync(ShopCluster shop)
    {
        var busy = (await OrderAsync(shop, "tea", 1000)).Silo;
        await WaitForSilosAsync(shop, silos => silos.Any(silo => silo.Name == busy && silo.Backlog > 0));

        var otherPacker = Assert.Single(["ben", "cy"], silo => silo != busy);
        for (var order = 0; order < 10; order++)
        {
            Assert.Equal(new Receipt(otherPacker, 6), await OrderAsync(shop, "tea", 2));
        }
    }

    private async Task DrainedSiloHandsOverItsBasketAsync(ShopCluster shop)
    {
        var drained = (await PostAsync<Basket>(shop, "/baskets/eve/tea")).Silo;
        var other = Assert.Single(["ben", "cy"], silo => silo != drained);

        var report = await PostAsync<JsonElement>(shop, $"/silos/{drained}/drain");
        Assert.Empty(report.GetProperty("stayed").EnumerateArray());

        var basket = await PostAsync<Basket>(shop, "/baskets/eve/milk");
        Assert.Equal(other, basket.Silo);
        Assert.Equal(["tea", "milk"], basket.Products);
        await WaitForSilosAsync(shop, silos => silos.Any(silo => silo.Name == drained && silo.IsCordoned));
        Assert.Equal(other, (await OrderAsync(shop, "tea", 1)).Silo);

        using var response = await shop.Web.PostAsync($"/silos/{drained}/uncordon", null, Token);
        response.EnsureSuccessStatusCode();
        await WaitForSilosAsync(shop, silos => !silos.Any(silo => silo.IsCordoned));
    }

    private async Task CrashedSiloReturnsWithThePricesAsync(ShopCluster shop)
    {
        await shop.Silos["ben"].KillAsync(Token);
        await WaitForSilosAsync(shop, silos => silos.Select(silo => silo.Name).SequenceEqual(["ana", "cy"]));
        Assert.Equal(new Receipt("cy", 3), await OrderAsync(shop, "tea", 1));

        await shop.Silos["ben"].StartAsync(Token);
        await shop.Silos.WaitUntilSettledAsync(Token);
        await WaitForSilosAsync(shop, silos => silos.Count(silo => silo.Backlog is not null) == 3);
        Assert.Equal([new("ana", 3), new("ben", 3), new("cy", 3)], await GetAsync<Quote>(shop, "/prices/tea"));

        Assert.Equal(HttpStatusCode.NoContent, await SetPriceAsync(shop, "tea", 4));
        Assert.Equal([new("ana", 4), new("ben", 4), new("cy", 4)], await GetAsync<Quote>(shop, "/prices/tea"));
    }

    private async Task<HttpStatusCode> SetPriceAsync(ShopCluster shop, string product, int price)
    {
        using var response = await shop.Web.PutAsync($"/prices/{product}/{price}", null, Token);
        return response.StatusCode;
    }

    private Task<Receipt> OrderAsync(ShopCluster shop, string product, int count) => PostAsync<Receipt>(shop, $"/orders/{product}/{count}");

    private async Task<T> PostAsync<T>(ShopCluster shop, string path)
    {
        using var response = await shop.Web.PostAsync(path, null, Token);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<T>(Token))!;
    }

    /// <summary>Tags and metadata spread in the background, so a test must wait for them.</summary>
    private async Task WaitForSilosAsync(ShopCluster shop, Func<List<SiloInfo>, bool> condition)
    {
        while (!condition(await GetAsync<SiloInfo>(shop, "/silos")))
        {
            await Task.Delay(200, Token);
        }
    }

    private async Task<List<T>> GetAsync<T>(ShopCluster shop, string path) => (await shop.Web.GetFromJsonAsync<List<T>>(path, Token))!;
}
