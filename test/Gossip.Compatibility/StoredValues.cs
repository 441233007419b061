using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Compatibility;

/// <summary>What version 0.4 added to a silo's store: values in Orleans' format, and the cookie keys of a named application.</summary>
internal static class StoredValues
{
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

    [GenerateSerializer, Alias("stored.audit")]
    internal sealed record Audit(Dictionary<string, object> Details);
}
