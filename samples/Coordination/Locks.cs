using System.Diagnostics;
using System.Globalization;
using Gossip;
using Samples;

namespace Coordination;

/// <summary>Shows mutual exclusion, a semaphore, a lock whose holder is killed, and a write that only the lock's holder can make.</summary>
internal static class Locks
{
    private const int Rounds = 20;

    public static async Task RunAsync()
    {
        var clusterName = $"locks-{Environment.ProcessId}";
        await using var ann = await StartAsync(clusterName);
        var seed = ann.View.Local.Address.ToString();
        await using var bob = await StartAsync(clusterName, seed);
        await using var eve = await StartAsync(clusterName, seed);

        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "0");
        await Task.WhenAll(CountAsync(ann, file), CountAsync(bob, file), CountAsync(eve, file));
        Console.WriteLine($"Three nodes have each added {Rounds} to a file, which says {await File.ReadAllTextAsync(file)}");
        File.Delete(file);

        // A lock with several permits is a semaphore.
        var twoAtOnce = new LockOptions { Permits = 2 };
        await using var first = await ann.Locks.AcquireAsync("printer", twoAtOnce);
        await using var second = await bob.Locks.AcquireAsync("printer", twoAtOnce);
        await using var third = await eve.Locks.TryAcquireAsync("printer", options: twoAtOnce);
        Console.WriteLine(third is null ? "The third node gets no permit" : "The third node gets a permit");

        // A process is killed while it holds a lock. The lock becomes free when its lease expires.
        await using var processes = new Copies();
        processes.Start("holder", nameof(Locks), clusterName, seed);
        var holder = await ann.Locks.WatchAsync("report").FirstAsync(static holder => holder is not null);
        Console.WriteLine($"Killing the holder of the token {holder!.Token}");
        processes.Kill("holder");
        var time = Stopwatch.StartNew();
        await using var held = await ann.Locks.AcquireAsync("report");
        Console.WriteLine($"The lock is granted again after {time.Elapsed.TotalSeconds:0.0} s, with the token {held.Token}");

        // A node that was paused may wrongly believe that it still holds a lock. With While, the store refuses a write once the lock is lost or released.
        await ann.Store.SetAsync("report", "in time", new() { While = held });
        await held.ReleaseAsync();
        try
        {
            await ann.Store.SetAsync("report", "too late", new() { While = held });
        }
        catch (LockLostException)
        {
            Console.WriteLine($"A write after the release is refused. The entry says '{await ann.Store.GetAsync<string>("report")}'");
        }
    }

    /// <summary>Runs in the child process, which holds the lock until it is killed.</summary>
    public static async Task RunHolderAsync(string clusterName, string seed)
    {
        await using var other = await StartAsync(clusterName, seed);
        await using var held = await other.Locks.AcquireAsync("report");
        await Copies.WaitForStopAsync().WaitAsync(held.Lost);
    }

    /// <summary>A read-modify-write of a file is safe only on one node at a time. The token Lost cancels the work if the node loses its lock.</summary>
    private static async Task CountAsync(GossipNode node, string file)
    {
        for (var i = 0; i < Rounds; i++)
        {
            await using var held = await node.Locks.AcquireAsync("file");
            var count = int.Parse(await File.ReadAllTextAsync(file, held.Lost), CultureInfo.InvariantCulture);
            await File.WriteAllTextAsync(file, $"{count + 1}", held.Lost);
        }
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
