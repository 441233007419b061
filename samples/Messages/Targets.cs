using Gossip;

namespace Messages;

/// <summary>Selects a message's targets. Four nodes have different tags and metadata, and a fifth node sends to subsets of them.</summary>
internal static class Targets
{
    public static async Task RunAsync()
    {
        await using var sender = await StartAsync("sender", null, []);
        var seed = sender.View.Local.Address.ToString();
        await using var web1 = await StartAsync("web1", seed, ["web"], "eu-west");
        await using var web2 = await StartAsync("web2", seed, ["web", "canary"], "eu-north");
        await using var admin = await StartAsync("admin", seed, ["admin"], "us-east");
        await using var plain = await StartAsync("plain", seed, []);
        await sender.WaitForMembersAsync(5);

        await sender.Messages.SendAsync(Target.Tag("web"), new Note("By tag"));
        await sender.Messages.SendAsync(Target.Matching("web & !canary | admin"), new Note("By expression"));
        await sender.Messages.SendAsync(Target.Matching(MetadataFilter.Parse("dc", "~eu")), new Note("By metadata"));
        await sender.Messages.SendAsync(Target.Tag("web").Where("dc", "eu-west"), new Note("By tag and metadata"));
        await sender.Messages.SendAsync(Target.All, new Note("To all"));

        // Round robin sends each message to the next node in turn, so that all nodes get the same number of messages.
        var next = Target.RoundRobin(Target.Tag("web"));
        for (var i = 0; i < 4; i++)
        {
            await sender.Messages.SendAsync(next, new Note("In turn"));
        }

        await SendToLeastBusyAsync(sender, busy: web1, idle: web2);
        await SendToLeaderAsync(sender, candidate: admin);
        try
        {
            Target.Matching("web & | admin");
        }
        catch (TagExpressionException error)
        {
            Console.WriteLine($"Syntax error at index {error.Position}: {error.Message}");
        }
    }

    private static async Task SendToLeastBusyAsync(GossipNode sender, GossipNode busy, GossipNode idle)
    {
        await busy.SetMetadataAsync("jobs", 20);
        await idle.SetMetadataAsync("jobs", 1);
        await sender.WaitForViewAsync(view => view.WithMetadata("jobs").Count() == 2);
        await sender.Messages.SendAsync(Target.Least("jobs", Target.Tag("web")), new Note("To the least busy"));
    }

    private static async Task SendToLeaderAsync(GossipNode sender, GossipNode candidate)
    {
        var done = new TaskCompletionSource();
        var leading = candidate.Locks.LeadAsync("billing", (_, _) => done.Task);

        // The send waits until a node leads.
        var patient = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };
        var result = await sender.Messages.SendAsync(Target.Leader("billing"), new Note("To the leader"), patient);
        result.EnsureHandled();
        done.SetResult();
        await leading;
    }

    private static async Task<GossipNode> StartAsync(string name, string? seed, string[] tags, string? dataCentre = null)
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

        if (tags.Contains("admin"))
        {
            options.Table = new TableOptions { Founding = TableFounding.Single }; // an election needs a voter
        }

        var node = GossipNode.Create(options);
        node.Messages.Handle<Note>((note, _, _) =>
        {
            Console.WriteLine($"{note.Text}: {name}");
            return ValueTask.CompletedTask;
        });
        await node.StartAsync();
        return node;
    }

    private sealed record Note(string Text);
}
