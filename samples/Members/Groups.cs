using Gossip;

namespace Members;

/// <summary>
/// A group keeps one object for each matching member: here, a counter of the member's work. The object is created exactly once when the member
/// joins the group, and released exactly once when the member leaves.
/// </summary>
internal static class Groups
{
    public static async Task RunAsync()
    {
        await using var leader = await StartAsync("leader", null, null);
        var seed = leader.View.Local.Address.ToString();
        await using var workers = leader.Group(
            static member => member.HasTag("worker"),
            static member =>
            {
                Console.WriteLine($"{member.Name} joins the group");
                return new Work();
            },
            static (member, work) => Console.WriteLine($"{member.Name} leaves the group after {work.Done} task(s)"));

        await using var ada = await StartAsync("ada", seed, "worker");
        await using var bob = await StartAsync("bob", seed, "worker");
        await using var eve = await StartAsync("eve", seed, "guest");
        await WaitForWorkersAsync(2);
        foreach (var worker in workers.Members)
        {
            worker.Data.Done++;
        }

        await eve.AddTagAsync("worker");
        await WaitForWorkersAsync(3);
        await bob.RemoveTagAsync("worker");
        await ada.StopAsync();
        await WaitForWorkersAsync(1);

        async Task WaitForWorkersAsync(int count)
        {
            while (workers.Count != count)
            {
                await Task.Delay(20);
            }
        }
    }

    private static async Task<GossipNode> StartAsync(string name, string? seed, string? tag)
    {
        var options = new GossipOptions { ClusterName = "groups", NodeId = name, BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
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

    /// <summary>The data that the group keeps for each worker.</summary>
    private sealed class Work
    {
        public int Done { get; set; }
    }
}
