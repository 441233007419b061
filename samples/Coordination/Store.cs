using System.Diagnostics;
using Gossip;
using Samples;

namespace Coordination;

/// <summary>
/// A small key-value store that the nodes host themselves. Shows conditional writes, counters, transactions, a watch, and an entry that is
/// removed when the process that wrote it is killed.
/// </summary>
internal static class Store
{
    private const int Visits = 50;

    public static async Task RunAsync()
    {
        var clusterName = $"store-{Environment.ProcessId}";
        await using var ann = await StartAsync(clusterName);
        var seed = ann.View.Local.Address.ToString();
        await using var bob = await StartAsync(clusterName, seed);
        await using var eve = await StartAsync(clusterName, seed);

        // Every node reads what any node wrote.
        var first = await ann.Store.SetAsync("color", "blue");
        Console.WriteLine($"bob reads {await bob.Store.GetAsync<string>("color")}");

        // With IfVersion, a node writes only if the entry still has the version that the node read.
        var bobs = await bob.Store.SetAsync("color", "green", new() { IfVersion = first!.Version });
        var eves = await eve.Store.SetAsync("color", "red", new() { IfVersion = first.Version });
        Console.WriteLine($"bob has written: {bobs is not null}. eve has written: {eves is not null}");

        // Increments are atomic, so counters need no conditions.
        GossipNode[] nodes = [ann, bob, eve];
        await Task.WhenAll(nodes.SelectMany(node => Enumerable.Range(0, Visits).Select(_ => node.Store.IncrementAsync("visits"))));
        var visits = await ann.Store.IncrementAsync("visits", 0);
        Console.WriteLine($"Three nodes have counted {visits} visits");

        // A transaction applies either all of its changes or none.
        var isMoved = await ann.Store.CommitAsync(changes => changes.IfExists("color").IfAbsent("wall/color").Set("wall/color", bobs!.Value).Delete("color"));
        var entries = await eve.Store.ListAsync();
        Console.WriteLine($"Committed: {isMoved}. The keys are {string.Join(", ", entries.Select(static entry => entry.Key))}");

        // A watch returns the existing entries, and then every change. Here it reports that a process has started, and later that the process was killed.
        await using var processes = new Copies();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var time = new Stopwatch();
        processes.Start("mail", nameof(Store), clusterName, seed);
        await foreach (var change in ann.Store.WatchAsync("services/", cancellationToken: timeout.Token))
        {
            if (change.Entry is not null)
            {
                Console.WriteLine($"{change.Key} appears");
                processes.Kill("mail");
                time.Start();
                continue;
            }

            Console.WriteLine($"{change.Key} is removed {time.Elapsed.TotalSeconds:0.0} s after its process was killed");
            break;
        }
    }

    /// <summary>Runs in the child process. Its entry is bound to a lock, so the entry exists only while the process is running.</summary>
    public static async Task RunServiceAsync(string name, string clusterName, string seed)
    {
        await using var service = await StartAsync(clusterName, seed);
        await using var presence = await service.Locks.AcquireAsync($"services/{name}");
        await service.Store.SetAsync($"services/{name}", service.View.Local.Address.ToString(), new() { BoundTo = presence });
        await Copies.WaitForStopAsync().WaitAsync(presence.Lost);
    }

    private static async Task<GossipNode> StartAsync(string clusterName, string? seed = null)
    {
        var options = new GossipOptions { ClusterName = clusterName, BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local, Table = new TableOptions() };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return await GossipNode.StartAsync(options);
    }
}
