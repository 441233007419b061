using System.Diagnostics;
using System.Globalization;
using Gossip;
using Samples;

namespace Coordination;

/// <summary>Shows mutual exclusion, a semaphore, a lock whose holder is killed, and a write that only the lock's holder can make.</summary>
internal static class Locks
{
    private const int Rounds = 20;

    public static async Task RunAsync(Checklist checklist)
    {
        var clusterName = $"locks-{Environment.ProcessId}";
        await using var ann = await StartAsync(clusterName);
        var seed = ann.View.Local.Address.ToString();
        await using var bob = await StartAsync(clusterName, seed);
        await using var eve = await StartAsync(clusterName, seed);
        GossipNode[] nodes = [ann, bob, eve];

        // A read-modify-write of a file is safe only if one node at a time does it.
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "0");
        await Task.WhenAll(nodes.Select(async node =>
        {
            for (var i = 0; i < Rounds; i++)
            {
                await using var held = await node.Locks.AcquireAsync("file");
                var count = int.Parse(await File.ReadAllTextAsync(file), CultureInfo.InvariantCulture);
                await File.WriteAllTextAsync(file, (count + 1).ToString(CultureInfo.InvariantCulture));
            }
        }));
        var total = await File.ReadAllTextAsync(file);
        File.Delete(file);
        checklist.Check(
            "one at a time",
            total == $"{nodes.Length * Rounds}",
            $"{nodes.Length} nodes added 1 to a file {Rounds} times each, and it says {total}");

        // A lock with several permits is a semaphore.
        var twoAtOnce = new LockOptions { Permits = 2 };
        await using (await ann.Locks.AcquireAsync("printer", twoAtOnce))
        await using (await bob.Locks.AcquireAsync("printer", twoAtOnce))
        {
            checklist.Check(
                "semaphore",
                await eve.Locks.TryAcquireAsync("printer", options: twoAtOnce) is null,
                "two nodes use a printer, and the third gets no permit");
        }

        // A process is killed while it holds a lock. The lock becomes free when its lease expires.
        long killedToken;
        var time = new Stopwatch();
        await using (var processes = new Copies())
        {
            processes.Start("holder", nameof(Locks), clusterName, seed);
            killedToken = await HolderAsync();
            processes.Kill("holder");
            time.Start();
        }

        var mine = await ann.Locks.AcquireAsync("file");
        checklist.Check(
            "crash",
            mine.Token > killedToken,
            $"the lock of a killed process was free after {time.Elapsed.TotalSeconds:0.0} s, and has a higher token");

        // A node that was paused may wrongly believe that it still holds a lock. With While, the store refuses a write once the lock is lost or released.
        var written = await ann.Store.SetAsync("last", "ann", new() { While = mine });
        await mine.ReleaseAsync();
        var isRefused = false;
        try
        {
            await ann.Store.SetAsync("last", "ann, too late", new() { While = mine });
        }
        catch (LockLostException)
        {
            isRefused = true;
        }

        checklist.Check("fencing", written is not null && isRefused, "the store refused a write after the lock was released");

        async Task<long> HolderAsync()
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            await foreach (var holder in ann.Locks.WatchAsync("file", patience.Token))
            {
                if (holder is not null)
                {
                    return holder.Token;
                }
            }

            throw new InvalidOperationException("The node stopped.");
        }
    }

    /// <summary>Runs in the child process, which holds the lock until it is killed.</summary>
    public static async Task RunHolderAsync(string clusterName, string seed)
    {
        await using var other = await StartAsync(clusterName, seed);
        await other.Locks.AcquireAsync("file");
        await Copies.WaitForStopAsync();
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
