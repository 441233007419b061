// A trimmed program: one node sends an object to another, which keeps it in the store.
using System.Text.Json.Serialization;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

if (args is ["never"])
{
    UseInHost(null!);
}

await using var receiver = await StartAsync();
var received = new TaskCompletionSource<Order>(TaskCreationOptions.RunContinuationsAsynchronously);
using var handler = receiver.Messages.Handle<Order>((order, context, cancellationToken) =>
{
    received.TrySetResult(order);
    return ValueTask.CompletedTask;
});

await using var sender = await StartAsync(receiver.View.Local.Address.ToString());
var result = await sender.Messages.SendAsync(Target.Node(receiver.View.Local.Id), new Order("lamps", new() { [7] = 2 }));
if (!result.Succeeded)
{
    return 1;
}

var order = await received.Task;
await receiver.Store.SetAsync("order", order);
var stored = await receiver.Store.GetAsync<Order>("order");
Console.WriteLine($"received {order.CountByShop[7]} {order.Item}, and stored {stored?.CountByShop[7]} {stored?.Item}");
return 0;

// Only for the trimmer, which checks the code that a program can reach.
static void UseInHost(IHostApplicationBuilder builder)
{
    builder.AddGossip();
    builder.Services.AddGossipDistributedCache();
}

static Task<GossipNode> StartAsync(string? seed = null)
{
    var options = new GossipOptions { ClusterName = "packages", BindAddress = "127.0.0.1:0" };
    if (seed is null)
    {
        options.Table = new TableOptions();
    }
    else
    {
        options.Seeds.Add(seed);
    }

    options.MessageTypes.Register(200, Contracts.Default.Order);
    return GossipNode.StartAsync(options);
}

internal sealed record Order(string Item, Dictionary<long, int> CountByShop);

[JsonSerializable(typeof(Order))]
internal sealed partial class Contracts : JsonSerializerContext;
