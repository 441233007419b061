// Two nodes in a C# script without a project. One sends a request, and the other answers.
//
//   dotnet run samples/Script/cluster.cs
//
// Outside of this repository, write #:package Orleans.Gossip@0.15.* in place of the next line.
#:project ../../src/Gossip

// By default, a script follows the rules of native AOT, where each message type needs a registration.
#:property PublishAot=false

using Gossip;

await using var shop = await GossipNode.StartAsync(new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0" });
shop.Messages.HandleRequest<Order, double>((order, context, token) =>
{
    Console.WriteLine($"{order.Count} times {string.Join(" and ", order.Items)}");
    return ValueTask.FromResult(3.5 * order.Count);
});

// The customer would normally be a separate script.
var seed = shop.View.Local.Address.ToString();
await using var customer = await GossipNode.StartAsync(new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0", Seeds = { seed } });
var price = await customer.Messages.RequestAsync(Target.Node(shop.Id), new Order(["tea", "milk"], 2));
Console.WriteLine($"The price is {price}.");
return price is 7.0 ? 0 : 1;

internal sealed record Order(string[] Items, int Count) : IGossipRequest<double>;
