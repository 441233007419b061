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
}
