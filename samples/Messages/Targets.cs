using System.Collections.Concurrent;
using Gossip;
using Samples;

namespace Messages;

/// <summary>Selects a message's targets. Four nodes have different tags and metadata, and a fifth node sends to subsets of them.</summary>
internal static class Targets
{
    public static async Task RunAsync(Checklist checklist)
    {
        var heard = new ConcurrentDictionary<string, ConcurrentQueue<string>>(); // maps each message to the names of the nodes that received it

        await using var sender = await StartAsync("sender", null, []);
        var first = sender.View.Local.Address.ToString();
        await using var web1 = await StartAsync("web1", first, ["web"], "eu-west");
        await using var web2 = await StartAsync("web2", first, ["web", "canary"], "eu-north");
        await using var admin = await StartAsync("admin", first, ["admin"], "us-east");
        await using var plain = await StartAsync("plain", first, []);
        await sender.WaitForMembersAsync(5);

        await SendAsync("a tag", Target.Tag("web"), "web1 web2");
        await SendAsync("an expression", Target.Matching("web & !canary | admin"), "admin web1");
        await SendAsync("metadata", Target.Matching(MetadataFilter.Parse("dc", "~eu")), "web1 web2");
        await SendAsync("all members", Target.All, "admin plain web1 web2");

        // Round robin sends each message to the next node in turn, so that all nodes get the same number of messages.
        var next = Target.RoundRobin(Target.Tag("web"));
        for (var i = 0; i < 4; i++)
        {
            await sender.Messages.SendAsync(next, new Note("in turn"));
        }

        var receivers = string.Join(' ', heard["in turn"].Order(StringComparer.Ordinal));
        checklist.Check("in turn", receivers == "web1 web1 web2 web2", string.Join(' ', heard["in turn"]));

        try
        {
            Target.Matching("web & | admin");
            checklist.Check("syntax error", false, "a wrong expression was accepted");
        }
        catch (TagExpressionException error)
        {
            checklist.Check("syntax error", error.Position == 6, error.Message);
        }

        async Task<GossipNode> StartAsync(string name, string? seed, string[] tags, string? dataCentre = null)
        {
            var options = new GossipOptions { ClusterName = "targets", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
            foreach (var tag in tags)
            {
                options.Tags.Add(tag);
            }

            if (dataCentre is not null)
            {
                options.Metadata["dc"] = dataCentre;
            }

            if (seed is not null)
            {
                options.Seeds.Add(seed);
            }

            var node = GossipNode.Create(options);
            node.Messages.Handle<Note>((note, _, _) =>
            {
                heard.GetOrAdd(note.Text, _ => []).Enqueue(name);
                return default;
            });
            await node.StartAsync();
            return node;
        }

        async Task SendAsync(string how, Target target, string expected)
        {
            var result = await sender.Messages.SendAsync(target, new Note(how));
            var had = string.Join(' ', heard.GetValueOrDefault(how, []).Order(StringComparer.Ordinal));
            checklist.Check(how, result.Succeeded && had == expected, $"reached {had}");
        }
    }

    private sealed record Note(string Text);
}
