using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Compatibility;

/// <summary>What later versions added to a silo's store: further forms of values, long grain keys, and the cookie keys of a named application.</summary>
internal static class StoredValues
{
    /// <summary>From version 0.6 on, the store keeps a text of this length once for both forms.</summary>
    public static string LongText { get; } = string.Join(' ', Enumerable.Range(0, 300));

    /// <summary>From version 0.13 on, the store has a hash in place of such a key.</summary>
    public static GrainId LongKey { get; } = GrainId.Create("shop", LongText);

    /// <summary>From version 0.13 on, a stored time keeps its kind.</summary>
    public static DateTime Unzoned { get; } = new(2020, 2, 3, 4, 5, 6, DateTimeKind.Unspecified);

    public static Task<StoredSilo> StartAsync(string directory) => StoredSilo.StartAsync(directory, static services => services
        .Configure<GossipOptions>(static options => options.ApplicationName = "shop")
        .AddDataProtection().SetApplicationName("shop").PersistKeysToGossip());

    public static IDataProtector Cookies(StoredSilo silo) => silo.Services.GetDataProtector("cookies");

    /// <summary>Returns a line with a protected cookie, and one for each file.</summary>
    public static async Task<string[]> WriteAsync(string directory)
    {
        string cookie;
        await using (var silo = await StartAsync(directory))
        {
            await silo.Node.Store.SetAsync("plain", new Item("tea"));
            await silo.Node.Store.SetAsync<Item>("derived", new PricedItem("tea") { Price = 3 });
            await silo.Node.Store.SetAsync("internal", new PricedItem("tea") { Price = 3 });
            await silo.Node.Store.SetAsync("objects", new Audit(new() { ["count"] = 7, ["item"] = new Item("tea") }));
            await silo.Node.Store.SetAsync("both", new Shelf(new(StringComparer.OrdinalIgnoreCase) { ["tea"] = 3 }));
            await silo.Node.Store.SetAsync("long", new Item(LongText));
            await silo.Node.Store.SetAsync("long-objects", new Audit(new() { ["count"] = 7, ["text"] = LongText }));
            await silo.Node.Store.SetAsync<Shape>("named", new Circle(2, Unzoned));
            await silo.States.WriteStateAsync("cart", LongKey, new GrainState<List<string>>(["book"]));
            cookie = Cookies(silo).Protect("signed in");
        }

        return [$"cookie {cookie}", .. StoredSilo.Pack(directory, "coordination"), .. StoredSilo.Pack(directory, "")];
    }

    [GenerateSerializer, Alias("stored.item")]
    internal record Item([property: Id(0)] string Name);

    [GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("stored.priced-item")]
    internal sealed record PricedItem(string Name) : Item(Name)
    {
        [Id(0)]
        internal decimal Price { get; init; }
    }

    [GenerateSerializer, Alias("stored.shape")]
    internal abstract record Shape;

    [GenerateSerializer, Alias("stored.circle")]
    internal sealed record Circle(int Radius, DateTime Drawn) : Shape;

    /// <summary>Only Orleans' form keeps the comparer.</summary>
    [GenerateSerializer, Alias("stored.shelf")]
    internal sealed record Shelf(Dictionary<string, int> Counts);

    [GenerateSerializer, Alias("stored.audit")]
    internal sealed record Audit(Dictionary<string, object> Details);
}
