using System.Collections.Concurrent;
using Gossip;
using Samples;

namespace Messages;

/// <summary>
/// Publishes and subscribes without a broker: patterns with wildcards, subscriptions that every member has acknowledged, a queue group that
/// shares work, and a subscriber that restarts.
/// </summary>
internal static class Topics
{
    private const int Jobs = 30;

    public static async Task RunAsync(Checklist checklist)
    {
        var heard = new ConcurrentQueue<string>();
        var done = new ConcurrentDictionary<int, ConcurrentBag<string>>();

        await using var ann = await StartAsync();
        var seed = ann.View.Local.Address.ToString();
        await using var bob = await StartAsync(seed);
        await using var eve = await StartAsync(seed);
        GossipNode[] nodes = [ann, bob, eve];
        await Task.WhenAll(nodes.Select(node => node.WaitForMembersAsync(nodes.Length)));

        // In a pattern, * matches one level and > matches all remaining levels. When SubscribeAsync completes, every member knows about the
        // subscription, so the subscriber misses no later publication.
        await bob.Topics.SubscribeAsync<Order>("orders.*.created", (_, context, _) => Hear("bob", context));
        await eve.Topics.SubscribeAsync<Order>("orders.eu.>", (_, context, _) => Hear("eve", context));
        var acknowledged = await Task.WhenAll(nodes.Select(node => PublishAsync(node, "orders.eu.created")));
        checklist.Check(
            "acknowledged",
            acknowledged.All(result => result is { Succeeded: true, Targets.Length: 2 }) && heard.Count == 6,
            "a publication of any node reaches both subscribers");

        heard.Clear();
        await PublishAsync(ann, "orders.us.created");
        await PublishAsync(ann, "orders.eu.shipped.late");
        var unmatched = await PublishAsync(ann, "orders.us.shipped");
        checklist.Check(
            "wildcards",
            heard.SequenceEqual(["bob hears orders.us.created", "eve hears orders.eu.shipped.late"]) && unmatched.IsEmpty,
            "each subscriber receives only its topics");

        // Each publication goes to exactly one subscriber in a queue group. The subscribers take turns.
        foreach (var (name, node) in new[] { ("ann", ann), ("bob", bob), ("eve", eve) })
        {
            await node.Topics.SubscribeAsync<Job>(
                "jobs.>",
                (job, _, _) =>
                {
                    done.GetOrAdd(job.Number, static _ => []).Add(name);
                    return default;
                },
                new SubscribeOptions { QueueGroup = "workers" });
        }

        for (var job = 0; job < Jobs; job++)
        {
            await ann.Topics.PublishAsync("jobs.print", new Job(job));
        }

        var shares = done.Values.SelectMany(static workers => workers)
            .CountBy(static worker => worker)
            .OrderBy(static share => share.Key, StringComparer.Ordinal)
            .ToArray();
        checklist.Check("queue group", done.Count == Jobs && done.Values.All(static workers => workers.Count == 1) && shares.Length == nodes.Length,
            $"{Jobs} jobs, each done once: {string.Join(", ", shares.Select(static share => $"{share.Key} {share.Value}"))}");

        // An inbox lets code pull publications instead of handling callbacks. A full inbox refuses further publications, and the publisher sees the refusal.
        await using (var inbox = await bob.Topics.OpenInboxAsync("news.*", new SubscribeOptions { InboxCapacity = 1 }))
        {
            await PublishAsync(ann, "news.today");
            var refused = await PublishAsync(ann, "news.tomorrow");
            await using var reader = inbox.GetAsyncEnumerator();
            checklist.Check(
                "inbox",
                await reader.MoveNextAsync() && reader.Current.Topic == "news.today" && refused.Targets[0].Outcome == SendOutcome.Refused,
                "one publication fits, and the second was refused");
        }

        // After a restart, a subscriber has no subscriptions until it subscribes again.
        var address = eve.View.Local.Address.ToString();
        await eve.StopAsync();
        await using var again = await StartAsync(seed, address);
        await ann.WaitForViewAsync(view => view.Find(again.Id)?.Instance == again.Instance);
        var between = await PublishAsync(ann, "orders.eu.paid");
        await again.Topics.SubscribeAsync<Order>("orders.eu.>", (_, context, _) => Hear("eve", context));
        heard.Clear();
        var after = await PublishAsync(ann, "orders.eu.paid");
        checklist.Check(
            "restart",
            between.IsEmpty && after.Succeeded && heard.SequenceEqual(["eve hears orders.eu.paid"]),
            "nothing before it subscribes again, and everything after it");

        // A node that joins later learns of all subscriptions by itself, before its first publication.
        await using var late = await StartAsync(seed);
        heard.Clear();
        var found = await PublishAsync(late, "orders.eu.late");
        checklist.Check(
            "late joiner",
            found is { Succeeded: true, Targets.Length: 1 } && heard.SequenceEqual(["eve hears orders.eu.late"]),
            "a publication of a new node reaches its subscriber");

        ValueTask Hear(string name, MessageContext context)
        {
            heard.Enqueue($"{name} hears {context.Topic}");
            return default;
        }
    }

    private static async Task<PublishResult> PublishAsync(GossipNode node, string topic) => await node.Topics.PublishAsync(topic, new Order("tea"));

    private static async Task<GossipNode> StartAsync(string? seed = null, string bind = "127.0.0.1:0")
    {
        var options = new GossipOptions { ClusterName = "topics", BindAddress = bind, Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return await GossipNode.StartAsync(options);
    }

    private sealed record Order(string Item);

    private sealed record Job(int Number);
}
