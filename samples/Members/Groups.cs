using Gossip;
using Samples;

namespace Members;

/// <summary>
/// A group keeps one object for each matching member: here, a counter of the member's work. The object is created exactly once when the member
/// joins the group, and released exactly once when the member leaves.
/// </summary>
internal static class Groups
{
    public static async Task RunAsync(Checklist checklist)
    {
        List<string> happened = [];

        await using var leader = await StartAsync(null, null);
        var seed = leader.View.Local.Address.ToString();
        var workers = leader.Group(
            member => member.HasTag("worker"),
            member =>
            {
                Happened($"{member.Id.Prefix} joined");
                return new Work();
            },
            (member, work) => Happened($"{member.Id.Prefix} left, {work.Done} task(s) done"));

        await using var ada = await StartAsync(seed, "worker");
        await using var bob = await StartAsync(seed, "worker");
        await using var eve = await StartAsync(seed, "guest");
        await leader.WaitForMembersAsync(4);
        checklist.Check("two joined", await Checklist.WhenAsync(() => workers.Count == 2), "the guest is not a worker");

        foreach (var worker in workers.Members)
        {
            worker.Data.Done++;
        }

        await eve.AddTagAsync("worker");
        checklist.Check("one changed", await Checklist.WhenAsync(() => workers.Count == 3), "the guest became a worker");
        await bob.RemoveTagAsync("worker");
        checklist.Check("one removed", await Checklist.WhenAsync(() => workers.Count == 2), "a worker lost its tag");
        await ada.StopAsync();
        checklist.Check("one left", await Checklist.WhenAsync(() => workers.Count == 1), "a worker left the cluster");
        await workers.DisposeAsync();

        string[] expected = [$"{ada.Id.Prefix} left, 1 task(s) done", $"{bob.Id.Prefix} left, 1 task(s) done", $"{eve.Id.Prefix} left, 0 task(s) done"];
        checklist.Check("exactly once", happened.Count == 6 && expected.All(happened.Contains), $"{happened.Count} calls for three workers");

        void Happened(string what)
        {
            happened.Add(what); // no lock needed: the group runs its callbacks one at a time
            Console.WriteLine($"  {what}");
        }
    }

    private static async Task<GossipNode> StartAsync(string? seed, string? tag)
    {
        var options = new GossipOptions { ClusterName = "groups", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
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
