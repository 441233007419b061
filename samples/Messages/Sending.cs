using Gossip;

namespace Messages;

/// <summary>
/// Sends messages of your own types. Shows headers, an outcome for each member, ordering, and a broadcast that also reaches members that join
/// later.
/// </summary>
internal static class Sending
{
    public static async Task RunAsync()
    {
        await using var shop = Create(null);
        await shop.StartAsync();
        var seed = shop.View.Local.Address.ToString();
        await using var kitchen = Create(seed);
        await using var guest = Create(seed);
        await Task.WhenAll(kitchen.StartAsync(), guest.StartAsync());
        await shop.WaitForMembersAsync(3);

        // With BySender, the handler gets the messages of one sender in the order in which they were sent.
        using var cooking = kitchen.Messages.Handle<Order>(Cook, new HandlerOptions { Ordering = MessageOrdering.BySender });
        var options = new SendOptions { Headers = new Dictionary<string, string> { ["table"] = "7" } };
        Order[] orders = [new("soup"), new("pasta"), new("cake")];
        var sends = orders.Select(order => shop.Messages.SendAsync(Target.Node(kitchen.Id), order, options).AsTask());
        foreach (var result in await Task.WhenAll(sends))
        {
            result.EnsureHandled();
        }

        // Reliable delivery is the default, and reports an outcome for each target.
        var toAll = await shop.Messages.SendAsync(Target.All, new Order("tea"), options);
        Console.WriteLine($"Outcomes: {string.Join(", ", toAll.Targets.Select(target => target.Outcome).Order())}");

        // A best-effort broadcast is not acknowledged. Members keep it for a while, and pass it to members that join later.
        var receiving = Task.WhenAll(ReceiveNewsAsync(kitchen, "The kitchen"), ReceiveNewsAsync(guest, "The guest"));
        await shop.Messages.SendAsync(Target.All, new News(new string('!', 100_000)), new SendOptions { Delivery = Delivery.BestEffort });
        await receiving;

        // Register the handler before the node starts, or it can miss those broadcasts.
        await using var late = Create(seed);
        await Task.WhenAll(ReceiveNewsAsync(late, "A later member"), late.StartAsync());
    }

    private static ValueTask Cook(Order order, MessageContext context, CancellationToken cancellationToken)
    {
        Console.WriteLine($"The kitchen makes {order.Item} for table {context.Headers["table"]}");
        return ValueTask.CompletedTask;
    }

    private static Task ReceiveNewsAsync(GossipNode node, string name)
    {
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Messages.Handle<News>((news, _, _) =>
        {
            Console.WriteLine($"{name} received {news.Text.Length} characters of news");
            received.TrySetResult();
            return ValueTask.CompletedTask;
        });
        return received.Task;
    }

    private static GossipNode Create(string? seed)
    {
        var options = new GossipOptions { ClusterName = "sending", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return GossipNode.Create(options);
    }

    private sealed record Order(string Item);

    private sealed record News(string Text);
}
