// A program that is compiled ahead of time: one node sends an object to another.
using System.Text.Json.Serialization;
using Gossip;
using MessagePack;
using Microsoft.Extensions.DependencyInjection;

await using var receiver = await StartAsync();
using var handler = receiver.Messages.Handle<Order>((order, context, cancellationToken) =>
{
    Console.WriteLine($"received an order of {order.CountByShop[7]} {order.Item}");
    return ValueTask.CompletedTask;
});

await using var sender = await StartAsync(receiver.View.Local.Address.ToString());
var result = await sender.Messages.SendAsync(Target.Node(receiver.View.Local.Id), new Order("lamps", new() { [7] = 2 }));

await ShortCalls.RunAsync();

// A number needs no registration. An object does, and must not be written without its trimmed members.
var number = new MessageContext { Payload = MessagePayload.From(42) }.Read<int>();
try
{
    MessagePayload.From(new Parcel());
    return 2;
}
catch (PayloadException)
{
    return result.Succeeded && number == 42 ? 0 : 1;
}

static Task<GossipNode> StartAsync(string? seed = null)
{
    var options = new GossipOptions { ClusterName = "packages", BindAddress = "127.0.0.1:0" };
    if (seed is not null)
    {
        options.Seeds.Add(seed);
    }

    options.MessageTypes.Register(200, Contracts.Default.Order);
    if (seed == "never")
    {
        options.MessageTypes.Register(201, Contracts.Default.Letter); // the compiler warns: this would throw
        options.MessageTypes.Register(202, Contracts.Default.Parcel);
    }

    return GossipNode.StartAsync(options);
}

internal sealed record Order(string Item, Dictionary<long, int> CountByShop);

[MessagePackObject]
public sealed record Letter([property: Key(0)] string Text);

internal record Post
{
    public Letter? Letter { get; init; }
}

internal sealed record Parcel : Post;

[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Letter))]
[JsonSerializable(typeof(Parcel))]
internal sealed partial class Contracts : JsonSerializerContext;

// These calls find their types at run time. A struct is the hard case, because it shares no compiled code with other types.
internal static class ShortCalls
{
    public static async Task RunAsync()
    {
        var services = new ServiceCollection().AddGossipHandler<Desk>().AddGossip(options =>
        {
            options.ClusterName = "short-calls";
            options.BindAddress = "127.0.0.1:0";
            options.MessageTypes.Register(200, DeskContracts.Default.Bell);
            options.MessageTypes.Register(201, DeskContracts.Default.Twice);
            options.MessageTypes.Register(202, DeskContracts.Default.Echo);
        });
        await using var provider = services.BuildServiceProvider();
        var node = provider.GetRequiredService<GossipNode>();
        await node.StartAsync();

        var all = Target.All.IncludingSelf();
        var result = await node.Messages.SendAsync(all, new Bell(1));
        result.EnsureHandled();
        var bell = await node.Messages.RequestAsync(all, new Twice(2));
        await foreach (var echo in node.Messages.RequestEachAsync(all, new Echo("rings")))
        {
            Console.WriteLine($"the desk answers {bell.Rings} {echo.Reply}");
        }
    }
}

internal readonly record struct Bell(int Rings);

internal readonly record struct Twice(int Rings) : IGossipRequest<Bell>;

internal sealed record Echo(string Text) : IGossipRequest<string>;

internal sealed class Desk : IMessageHandler<Bell>, IRequestHandler<Twice, Bell>, IRequestHandler<Echo, string>
{
    public ValueTask HandleAsync(Bell message, MessageContext context, CancellationToken cancellationToken) => default;

    public ValueTask<Bell> HandleAsync(Twice request, MessageContext context, CancellationToken cancellationToken) => new(new Bell(2 * request.Rings));

    public ValueTask<string> HandleAsync(Echo request, MessageContext context, CancellationToken cancellationToken) => new(request.Text);
}

[JsonSerializable(typeof(Bell))]
[JsonSerializable(typeof(Twice))]
[JsonSerializable(typeof(Echo))]
internal sealed partial class DeskContracts : JsonSerializerContext;
