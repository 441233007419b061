using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip;

namespace Messages;

/// <summary>Adds middleware before the handlers: a timing log, a reply cache, and a rule that restricts the senders of a message.</summary>
internal static class Middleware
{
    public static async Task RunAsync()
    {
        await using var server = await StartAsync(null, null);
        var seed = server.View.Local.Address.ToString();
        await using var admin = await StartAsync(seed, "admin");
        await using var guest = await StartAsync(seed, null);
        await server.WaitForMembersAsync(3);
        server.Messages.Handle<Shutdown>(static (_, _, _) => ValueTask.CompletedTask);
        server.Messages.HandleRequest<Lookup, string>(static (lookup, context, _) =>
        {
            Console.WriteLine($"The handler looks up '{lookup.Word}' for the tenant {context.Headers["tenant"]}");
            return ValueTask.FromResult("idle talk");
        });

        // Middleware runs in the order of registration, so the log also sees messages that the rule refuses or the cache answers.
        using var log = server.Messages.Use(static async (context, next, token) =>
        {
            var start = Stopwatch.GetTimestamp();
            try
            {
                return await next(context, token);
            }
            finally
            {
                Console.WriteLine($"Log: a {context.Verb} took {Stopwatch.GetElapsedTime(start).TotalMilliseconds:F1} ms");
            }
        });
        using var rule = server.Messages.RequireSenderTag(server.Messages.NumberOf<Shutdown>(), "admin");

        var replies = new ConcurrentDictionary<string, MessagePayload>();
        using var cache = server.Messages.Use(async (context, next, token) =>
        {
            if (context.Type != server.Messages.NumberOf<Lookup>())
            {
                return await next(context, token);
            }

            var word = context.Read<Lookup>().Word;
            if (!replies.TryGetValue(word, out var reply))
            {
                reply = await next(context, token);
                replies[word] = reply;
            }

            return reply;
        });

        // Outbound middleware runs on the sender. Here it adds a header.
        var headers = new Dictionary<string, string> { ["tenant"] = "shop" };
        using var outbound = guest.Messages.UseOutbound((message, next, token) => next(message with { Headers = headers }, token));

        var target = Target.Node(server.Id);
        Console.WriteLine($"First reply: {await guest.Messages.RequestAsync(target, new Lookup("gossip"))}");
        Console.WriteLine($"Cached reply: {await guest.Messages.RequestAsync(target, new Lookup("gossip"))}");

        var allowed = await admin.Messages.SendAsync(target, new Shutdown());
        Console.WriteLine($"From the admin: {allowed.Targets[0].Outcome}");
        var refused = await guest.Messages.SendAsync(target, new Shutdown());
        Console.WriteLine($"From the guest: {refused.Targets[0].Outcome}");

        rule.Dispose();
        var unrestricted = await guest.Messages.SendAsync(target, new Shutdown());
        Console.WriteLine($"Without the rule: {unrestricted.Targets[0].Outcome}");
    }

    private static async Task<GossipNode> StartAsync(string? seed, string? tag)
    {
        var options = new GossipOptions { ClusterName = "middleware", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        if (tag is not null)
        {
            options.Tags.Add(tag);
        }

        return await GossipNode.StartAsync(options);
    }

    private sealed record Lookup(string Word) : IGossipRequest<string>;

    private sealed record Shutdown;
}
