namespace Gossip.World;

/// <summary>All members restart without directories, so the new store knows nothing of the locks that clients still hold.</summary>
internal static class FullRestarts
{
    /// <summary>A node that stays must give its lock up before the new store grants it again.</summary>
    public static async Task HoldLockMeanwhileAsync(Deployment cluster)
    {
        foreach (var end in new[] { cluster.StopAsync, cluster.CrashAsync })
        {
            foreach (var start in new[] { cluster.StartClient, cluster.StartSite })
            {
                var holder = start();
                await cluster.World.PassAsync(3);
                await using var held = await holder.Node.Locks.AcquireAsync("kept");

                await Task.WhenAll(cluster.Wanted.Select(end));
                await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
                await cluster.World.UntilAsync(30, () => cluster[0].Process.IsRunning);
                await using var next = await cluster[0].Node.Locks.AcquireAsync("kept");

                if (held.IsHeld)
                {
                    throw new ViolationException("one-holder", $"{holder} and {cluster[0]} hold the lock");
                }

                await holder.StopAsync();
                await Recovery.DemandWorkingAsync(cluster);
            }
        }
    }

    /// <summary>
    /// The holder is cut off, so only the end of its lease can tell it. Another client has been waiting for the lock since before the restart.
    /// </summary>
    public static async Task CutHolderOffAsync(Deployment cluster)
    {
        var (world, holder, waiter) = (cluster.World, cluster.StartClient(), cluster.StartClient());
        await world.PassAsync(3);
        await using var held = await holder.Node.Locks.AcquireAsync("kept");
        await using var other = await holder.Node.Locks.AcquireAsync("other");
        var waiting = waiter.Node.Locks.AcquireAsync("other");
        await world.PassAsync(world.Between(0, 3));

        var cut = cluster.Faults.CutAsync([holder.Machine], [.. cluster.Wanted.Select(static one => one.Machine)], seconds: 30);
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false);
        await world.UntilAsync(30, () => cluster[0].Process.IsRunning);
        var start = world.Time.Now;
        await cluster[0].Node.Table.ReadAllAsync();
        await cluster[0].Node.Store.SetAsync("key", 1);
        if (world.Time.Now - start > TimeSpan.FromSeconds(4))
        {
            throw new ViolationException("starts", "the table and the store wait for the old locks too");
        }

        await Task.WhenAll(DemandOnlyHolderAsync(cluster[0].Node.Locks.TryAcquireAsync("kept"), held), DemandOnlyHolderAsync(waiting!, other), cut);
    }

    /// <summary>Silence does not show that a store is forgotten. A holder whose members all seem dead keeps its lock for as long as its lease lasts.</summary>
    public static async Task KeepLockWhileStoreLivesAsync(Deployment cluster)
    {
        // A usual lease would end before the holder has declared all others dead.
        var holder = cluster.StartUnlisted(disk: null, votes: false, leaseTime: TimeSpan.FromSeconds(60));
        await cluster.World.PassAsync(3);
        await using var held = await holder.Node.Locks.AcquireAsync("kept");
        await cluster.Faults.CutAsync([holder.Machine], [.. cluster.Wanted.Select(static one => one.Machine)], seconds: 30);
        await DemandKeptAsync(cluster, held);
        await holder.StopAsync();
    }

    /// <summary>Nor do voters that stop, and return with their disks.</summary>
    public static async Task KeepLockThroughRestartAsync(Deployment cluster)
    {
        var holder = cluster.StartSite();
        await cluster.World.PassAsync(3);
        await using var held = await holder.Node.Locks.AcquireAsync("kept");
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false);
        await DemandKeptAsync(cluster, held);
        await holder.StopAsync();
    }

    /// <summary>The table and the store wait for their proofs at the same time. Only the old locks are waited for after that.</summary>
    public static async Task TakeFirstLockAsync(Deployment cluster)
    {
        var (world, member) = (cluster.World, cluster.StartSite());
        await world.PassAsync(3);
        var held = await member.Node.Locks.AcquireAsync("kept");
        await world.PassAsync(5);
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false);
        await world.UntilAsync(30, () => cluster.Wanted.TrueForAll(static one => one.Process.IsRunning));
        var start = world.Time.Now;
        await DemandOnlyHolderAsync(AcquireAsync(), held);
        world.Result += $" {(world.Time.Now - start).TotalSeconds:0.0} s";
        if (world.Time.Now - start > TimeSpan.FromSeconds(17))
        {
            throw new ViolationException("starts", $"the first lock takes {world.Time.Now - start}");
        }

        await member.StopAsync();

        async Task<GossipLock?> AcquireAsync()
        {
            try
            {
                return await cluster[0].Node.Locks.AcquireAsync("kept");
            }
            catch (CoordinationUnavailableException) when (world.Time.Now - start < TimeSpan.FromMinutes(1))
            {
                return await AcquireAsync();
            }
        }
    }

    private static async Task DemandKeptAsync(Deployment cluster, GossipLock held)
    {
        await cluster.World.PassAsync(15);
        if (!held.IsHeld)
        {
            throw new ViolationException("keeps", "a holder has given up its lock, although the store still has it");
        }
    }

    private static async Task DemandOnlyHolderAsync(Task<GossipLock?> acquiring, GossipLock old)
    {
        await using var next = await acquiring;
        if (next is null || old.IsHeld)
        {
            throw new ViolationException("one-holder", next is null ? "a free lock is refused" : "the old and the new store have each granted the lock");
        }
    }
}
