using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip;
using Samples;

namespace Messages;

/// <summary>Adds middleware before the handlers: a timing log, a reply cache, and a rule that restricts the senders of a message.</summary>
internal static class Middleware
{
    public static async Task RunAsync(Checklist checklist)
    {
        var logged = new ConcurrentQueue<string>();
        var cache = new ConcurrentDictionary<string, MessagePayload>();
        var lookups = 0;

        await using var server = await StartAsync(null, null);
        var seed = server.View.Local.Address.ToString();
        await using var admin = await StartAsync(seed, "admin");
        await using var guest = await StartAsync(seed, null);
        server.Messages.HandleRequest<Lookup, string>((lookup, _, _) =>
        {
            lookups++;
            return ValueTask.FromResult($"{lookup.Word} was looked up {lookups} times");
        });
        server.Messages.Handle<Shutdown>(static (_, _, _) => default);

        // Middleware runs in the order of registration, so the log also sees messages that the rule refuses or the cache answers.
        using var log = server.Messages.Use(async (context, next, token) =>
        {
            var start = Stopwatch.GetTimestamp();
            try
            {
                return await next(context, token);
            }
            finally
            {
                var line = $"{context.Verb} from {context.Sender.Id.Prefix}";
                logged.Enqueue(line);
                Console.WriteLine($"  {line}: {Stopwatch.GetElapsedTime(start).TotalMilliseconds:F1} ms");
            }
        });
        using var rule = server.Messages.RequireSenderTag(server.Messages.NumberOf<Shutdown>(), "admin");
        using var remember = server.Messages.Use(async (context, next, token) =>
        {
            if (context.Type != server.Messages.NumberOf<Lookup>())
            {
                return await next(context, token);
            }

            var word = context.Read<Lookup>().Word;
            if (!cache.TryGetValue(word, out var reply))
            {
                reply = await next(context, token);
                cache[word] = reply;
            }

            return reply;
        });

        await server.WaitForMembersAsync(3);
        var first = await guest.Messages.RequestAsync(Target.Node(server.Id), new Lookup("gossip"));
        var second = await admin.Messages.RequestAsync(Target.Node(server.Id), new Lookup("gossip"));
        checklist.Check("a cache", lookups == 1 && first == second, second);

        var allowed = await admin.Messages.SendAsync(Target.Node(server.Id), new Shutdown());
        checklist.Check("allowed", allowed.Succeeded, "the sender has the tag admin");
        var refused = (await guest.Messages.SendAsync(Target.Node(server.Id), new Shutdown())).Targets[0];
        checklist.Check("refused", refused.Outcome == SendOutcome.Failed, refused.Error ?? "");

        // Outbound middleware: the sender adds a header with a reason, which the server reads.
        var headers = new Dictionary<string, string> { ["reason"] = "curious" };
        string? reason = null;
        using (server.Messages.Use((context, next, token) =>
        {
            reason = context.Headers.GetValueOrDefault("reason");
            return next(context, token);
        }))
        using (guest.Messages.UseOutbound((message, next, token) => next(message with { Headers = headers }, token)))
        {
            await guest.Messages.RequestAsync(Target.Node(server.Id), new Lookup("what is not in the cache"));
        }

        checklist.Check("outbound", reason == "curious", $"the reason is '{reason}'");
        checklist.Check("a log", logged.Count == 5, $"{logged.Count} lines");

        rule.Dispose();
        var free = await guest.Messages.SendAsync(Target.Node(server.Id), new Shutdown());
        checklist.Check("rule removed", free.Succeeded, "the guest may send the message, too");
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
