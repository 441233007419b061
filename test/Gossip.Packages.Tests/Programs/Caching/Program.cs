using Microsoft.Extensions.Caching.Hybrid;

var builder = Host.CreateApplicationBuilder();
builder.Configuration["Gossip:BindAddress"] = "127.0.0.1:0";
builder.Services.AddGossipCache();
using var host = builder.Build();
await host.StartAsync();
var cache = host.Services.GetRequiredService<HybridCache>();

// The tag is removed while the first factory runs, so its value must not be stored.
await cache.GetOrCreateAsync(
    "price",
    async (entry, token) =>
    {
        entry.Expiration = TimeSpan.FromHours(1);
        await cache.RemoveByTagAsync("prices", token);
        return "old";
    },
    tags: ["prices"]);
Console.WriteLine($"the price is {await cache.GetOrCreateAsync("price", (_, _) => ValueTask.FromResult("new"))}");
await host.StopAsync();
