// Two nodes in a C# script, which exchange dictionaries, lists, numbers and text without declared types.

using Gossip;

const int Order = 128;
await using var shop = await GossipNode.StartAsync(new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0" });
shop.Messages.HandleRequest(Order, (message, token) =>
{
    var order = (Dictionary<string, object?>)message.ReadValue()!;
    Console.WriteLine($"{order["count"]} times {string.Join(" and ", (List<object?>)order["items"]!)}");
    return ValueTask.FromResult(MessagePayload.FromValue(3.5 * (long)order["count"]!));
});

await using var customer = await GossipNode.StartAsync(
    new GossipOptions { ClusterName = "script", BindAddress = "127.0.0.1:0", Seeds = { shop.View.Local.Address.ToString() } });
var wanted = new Dictionary<string, object?> { ["items"] = new[] { "tea", "milk" }, ["count"] = 2 };
var price = (await customer.Messages.RequestAsync(shop.Id, Order, MessagePayload.FromValue(wanted))).ReadValue();
Console.WriteLine($"The price is {price}.");
return price is 7.0 ? 0 : 1;
