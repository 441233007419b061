using System.Collections.Concurrent;
using Gossip;
using Samples;

namespace Messages;

/// <summary>
/// Sends messages of your own types. Shows headers, an outcome for each member, ordering, and a broadcast that also reaches members that join
/// later.
/// </summary>
internal static class Sending
{
    private const int Orders = 20;

    public static async Task RunAsync(Checklist checklist)
    {
        var taken = new ConcurrentQueue<Order>();
        var heard = new ConcurrentDictionary<NodeId, ConcurrentQueue<string>>();

        await using var shop = await StartAsync(null);
        var seed = shop.View.Local.Address.ToString();
        await using var kitchen = await StartAsync(seed);
        await using var guest = await StartAsync(seed);
        await shop.WaitForMembersAsync(3);

        // Reliable delivery is the default: the result contains the outcome for each target. With BySender, the handler gets the messages of one
        // sender in the order in which they were sent.
        using (kitchen.Messages.Handle<Order>(Take, new HandlerOptions { Ordering = MessageOrdering.BySender }))
        {
            var withTable = new SendOptions { Headers = new Dictionary<string, string> { ["table"] = "7" } };
            var sends = Enumerable.Range(1, Orders)
                .Select(number => shop.Messages.SendAsync(Target.Node(kitchen.Id), new Order(number, "tea"), withTable).AsTask());
            var results = await Task.WhenAll(sends);
            checklist.Check("handled", results.All(result => result.Succeeded), $"{results.Length} orders, each with its receipt");
            checklist.Check(
                "in order",
                taken.Select(order => order.Number).SequenceEqual(Enumerable.Range(1, Orders)),
                $"from {taken.First().Number} to {taken.Last().Number}");

            var both = await shop.Messages.SendAsync(Target.All, new Order(0, "the bill"));
            var outcomes = string.Join(", ", both.Targets.Select(target => target.Outcome));
            checklist.Check("per target", !both.Succeeded && both.Targets.Count(target => target.Succeeded) == 1, outcomes);
        }

        var unhandled = (await shop.Messages.SendAsync(Target.Node(kitchen.Id), new Order(1, "tea"))).Targets[0];
        checklist.Check("no handler", unhandled.Outcome == SendOutcome.NoHandler, $"the kitchen is closed: {unhandled.Error}");

        // A best-effort broadcast is not acknowledged. Members keep it for a while, so that a member that missed it, or joins later,
        // can get it from another member.
        var news = new string('!', 100_000);
        await shop.Messages.SendAsync(Target.All, new News(news), new SendOptions { Delivery = Delivery.BestEffort });
        checklist.Check("to all", await HeardAsync(kitchen) && await HeardAsync(guest), $"{news.Length} characters, too many for a datagram");
        await using var late = await StartAsync(seed);
        checklist.Check("joined later", await HeardAsync(late), "a member that joined later received it, too");
        checklist.Check("once", heard.Values.All(each => each.Count == 1), "no member received it twice");

        ValueTask Take(Order order, MessageContext context, CancellationToken cancellationToken)
        {
            if (context.Headers.GetValueOrDefault("table") == "7")
            {
                taken.Enqueue(order);
            }

            return default;
        }

        Task<bool> HeardAsync(GossipNode node) => Checklist.WhenAsync(() => heard.TryGetValue(node.Id, out var all) && all.Contains(news));

        async Task<GossipNode> StartAsync(string? seed)
        {
            var options = new GossipOptions { ClusterName = "sending", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
            if (seed is not null)
            {
                options.Seeds.Add(seed);
            }

            // Register the handler before starting the node, so that it also receives the earlier broadcasts that other members have kept.
            var node = GossipNode.Create(options);
            node.Messages.Handle<News>((message, _, _) =>
            {
                heard.GetOrAdd(node.Id, static _ => []).Enqueue(message.Text);
                return default;
            });
            await node.StartAsync();
            return node;
        }
    }

    private sealed record Order(int Number, string Item);

    private sealed record News(string Text);
}
