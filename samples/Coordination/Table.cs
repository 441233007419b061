using System.Text;
using Gossip;
using Samples;

namespace Coordination;

/// <summary>The table is a small set of rows on which a majority of its voters agree. Orleans keeps its list of silos there.</summary>
internal static class Table
{
    public static async Task RunAsync()
    {
        // Nodes with the same seeds create one table, as soon as a majority of them have met.
        string[] seeds = [.. FreePorts.Find(3).Select(port => $"127.0.0.1:{port}")];
        await using var ann = Create(seeds[0], seeds);
        await using var bob = Create(seeds[1], seeds);
        await using var eve = Create(seeds[2], seeds);
        await Task.WhenAll(ann.StartAsync(), bob.StartAsync(), eve.StartAsync());

        var empty = await ann.Table.ReadAllAsync();
        await ann.Table.InsertRowAsync("owner", Encoding.UTF8.GetBytes("ann"), empty.Version);
        var seen = await bob.Table.ReadAllAsync();
        Console.WriteLine($"bob reads the owner {Encoding.UTF8.GetString(seen.Find("owner")!.Value.Span)}");

        // Each write passes the version that its node has read, and fails if another write came first.
        var written = await Task.WhenAll(
            bob.Table.InsertRowAsync("cook", Encoding.UTF8.GetBytes("bob"), seen.Version),
            eve.Table.InsertRowAsync("waiter", Encoding.UTF8.GetBytes("eve"), seen.Version));
        Console.WriteLine($"Of two writes at the same version, {written.Count(static succeeded => succeeded)} succeeded");

        await ann.StopAsync();
        var later = await eve.Table.ReadAllAsync();
        Console.WriteLine($"ann has stopped, and eve still reads {later.Rows.Length} rows");
    }

    private static GossipNode Create(string address, string[] seeds)
    {
        var options = new GossipOptions { ClusterName = "table", BindAddress = address, Profile = GossipProfile.Local, Table = new TableOptions() };
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }

        return GossipNode.Create(options);
    }
}
