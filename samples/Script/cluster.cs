// Two nodes in a C# script, which exchange dictionaries, lists, numbers and text without declared types.
//
//   dotnet run samples/Script/cluster.cs
//
// Outside of this repository, write #:package Orleans.Gossip@0.7.* in place of the next line.
#:project ../../src/Gossip

using Gossip;

const int Order = 128;
await using var shop = await GossipNode.StartAsync(new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0" });
shop.Messages.HandleRequest(Order, (message, token) =>
{
    var order = (Dictionary<string, object?>)message.ReadValue()!;
    Console.WriteLine($"{order["count"]} times {string.Join(" and ", (List<object?>)order["items"]!)}");
    return ValueTask.FromResult(MessagePayload.FromValue(3.5 * (long)order["count"]!));
});

// The customer would normally be a separate script. From a shell, `gossip request 128 '{"items": ["tea"], "count": 2}' --all` sends the same kind of request.
await using var customer = await GossipNode.StartAsync(new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0", Seeds = { shop.View.Local.Address.ToString() } });
var wanted = new Dictionary<string, object?> { ["items"] = new[] { "tea", "milk" }, ["count"] = 2 };
var price = (await customer.Messages.RequestAsync(shop.Id, Order, MessagePayload.FromValue(wanted))).ReadValue();
Console.WriteLine($"The price is {price}.");
return price is 7.0 ? 0 : 1;
