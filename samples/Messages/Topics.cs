using Gossip;

namespace Messages;

/// <summary>
/// Publishes and subscribes without a broker: patterns with wildcards, subscriptions that every member has acknowledged, a queue group that
/// shares work, and a subscriber that restarts.
/// </summary>
internal static class Topics
{
    public static async Task RunAsync()
    {
        await using var ann = await StartAsync();
        var seed = ann.View.Local.Address.ToString();
        await using var bob = await StartAsync(seed);
        await using var eve = await StartAsync(seed);
        await Task.WhenAll(ann.WaitForMembersAsync(3), bob.WaitForMembersAsync(3), eve.WaitForMembersAsync(3));
        var order = new Order("tea");

        // In a pattern, * matches one level and > matches all remaining levels. When SubscribeAsync completes, every member knows about the
        // subscription, so the subscriber misses no later publication.
        await bob.Topics.SubscribeAsync<Order>("orders.*.created", static (_, context, _) => Print("bob", context));
        await eve.Topics.SubscribeAsync<Order>("orders.eu.>", static (_, context, _) => Print("eve", context));
        await ann.Topics.PublishAsync("orders.eu.created", order);
        await ann.Topics.PublishAsync("orders.us.created", order);
        await ann.Topics.PublishAsync("orders.eu.shipped.late", order);

        // Each publication goes to exactly one subscriber in a queue group. The subscribers take turns.
        var workers = new SubscribeOptions { QueueGroup = "workers" };
        await bob.Topics.SubscribeAsync<Job>("jobs.>", static (_, context, _) => Print("bob", context), workers);
        await eve.Topics.SubscribeAsync<Job>("jobs.>", static (_, context, _) => Print("eve", context), workers);
        for (var number = 1; number <= 4; number++)
        {
            await ann.Topics.PublishAsync("jobs.print", new Job(number));
        }

        // An inbox lets code pull publications instead of handling callbacks. A full inbox refuses further publications.
        await using var inbox = await bob.Topics.OpenInboxAsync("news.*", new SubscribeOptions { InboxCapacity = 1 });
        await ann.Topics.PublishAsync("news.today", "sunny");
        var second = await ann.Topics.PublishAsync("news.tomorrow", "rainy");
        var first = await inbox.FirstAsync();
        Console.WriteLine($"The inbox had {first.Topic}, and the next publication was {second.Targets[0].Outcome}");

        // Publications are not stored. A subscriber that restarts misses them until it has subscribed again.
        await eve.StopAsync();
        await using var restarted = await StartAsync(seed);
        await ann.Topics.PublishAsync("orders.eu.missed", order);
        await restarted.Topics.SubscribeAsync<Order>("orders.eu.>", static (_, context, _) => Print("eve", context));
        await ann.Topics.PublishAsync("orders.eu.paid", order);

        // A node that joins later fetches all subscriptions before its first publication.
        await using var late = await StartAsync(seed);
        await late.Topics.PublishAsync("orders.eu.returned", order);
    }

    private static ValueTask Print(string subscriber, MessageContext context)
    {
        Console.WriteLine($"{subscriber} received {context.Topic}");
        return ValueTask.CompletedTask;
    }

    private static async Task<GossipNode> StartAsync(string? seed = null)
    {
        var options = new GossipOptions { ClusterName = "topics", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return await GossipNode.StartAsync(options);
    }

    private sealed record Order(string Item);

    private sealed record Job(int Number);
}
