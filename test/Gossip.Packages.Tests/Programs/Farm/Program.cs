// An application with MVC and a silo, which owns the node. It uses each part of a web farm once. The arguments are three free ports.
using System.Net;
using Gossip;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Hybrid;
using ZiggyCreatures.Caching.Fusion;

var ports = args.Select(int.Parse).ToArray();
var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--Gossip:Tags=shop", $"--Gossip:EncryptionKeys:0={GossipKeys.Generate()}"]);
builder.Services.AddControllersWithViews();
builder.Services.AddGossipCache();
builder.Services.AddFusionCache().WithGossipBackplane();
builder.Services.AddSignalR().AddGossip();
builder.Services.AddDataProtection().PersistKeysToGossip();
builder.Services.AddGossipSchedule<Tick>("* * * * * *", new() { Name = "tick" });
builder.Services.AddGossipServiceDiscovery();
builder.UseOrleans(silo => silo
    .ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
    .UseGossipClustering(options => (options.BindAddress, options.Table!.DataDirectory) = ($"127.0.0.1:{ports[2]}", Path.GetFullPath("data"))));

await using var app = builder.Build();
app.MapHub<Chat>("/chat");
app.MapGet("/", async (HybridCache cache, IFusionCache fusion, IDataProtectionProvider keys, IHubContext<Chat> hub, IHubPresence<Chat> presence) =>
{
    var protector = keys.CreateProtector("test");
    await cache.SetAsync("key", protector.Protect("tea"));
    await fusion.SetAsync("count", 2);
    await hub.Clients.All.SendAsync("hello");
    var item = protector.Unprotect(await cache.GetOrCreateAsync("key", _ => ValueTask.FromResult("")));
    return $"{await fusion.GetOrDefaultAsync<int>("count")} of {item} for {presence.List().Count} clients";
});
await app.StartAsync();

await Tick.HasRun.Task;
await app.Services.GetRequiredService<IGossipMembers>().WaitForViewAsync(view => view.Local.Metadata.ContainsKey("url.http"));
Console.WriteLine($"The shop says: {await app.Services.GetRequiredService<IHttpClientFactory>().CreateClient().GetStringAsync("http://shop")}");
await app.StopAsync();

class Chat : Hub;

class Tick : IScheduledJob
{
    public static TaskCompletionSource HasRun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken) => Task.FromResult(HasRun.TrySetResult());
}
