// A trimmed program whose message has the attributes of MessagePack.
using System.Text.Json.Serialization;
using Gossip;
using MessagePack;

var options = new GossipOptions { ClusterName = "packages", BindAddress = "127.0.0.1:0", Table = new TableOptions() };
options.MessageTypes.Register(200, Contracts.Default.Order);
await using var node = await GossipNode.StartAsync(options);
var entry = await node.Store.SetAsync("order", new Order { Item = "tea", Count = 2 });
var stored = await node.Store.GetAsync<Order>("order");
Console.WriteLine($"stored {stored?.Count} of {stored?.Item} as {Convert.ToHexString(entry!.Value.Encoded.Span)}");

[MessagePackObject]
public sealed class Order
{
    [Key(0)]
    public string Item { get; set; } = "";

    [Key(1)]
    public int Count { get; set; }
}

[JsonSerializable(typeof(Order))]
internal sealed partial class Contracts : JsonSerializerContext;
