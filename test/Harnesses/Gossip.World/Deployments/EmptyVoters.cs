
namespace Gossip.World;

/// <summary>Voters return without their data. Only a fourth node, which has no copy, knows the voters of the lock store.</summary>
/// <remarks>The users rest, because a write on an empty node would create an unrelated lock store.</remarks>
internal static class EmptyVoters
{
    public static Layout Four => new(4, Seeds: 3, Directories.All) { Founding = TableFounding.Seeds };

    /// <summary>The disks may be only late, or not mounted. So only an operator begins anew.</summary>
    public static async Task LoseAllCopiesAsync(Deployment cluster, int returning)
    {
        await ReplaceVotersAsync(cluster, returning);
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>Without directories no copy can return, so a worker's calls work again by themselves.</summary>
    public static async Task LoseMemoriesAsync(Deployment cluster, int returning)
    {
        await ReplaceVotersAsync(cluster, returning);
        await cluster.World.PassAsync(150);

        await cluster[3].Node.Store.IncrementAsync("anew");
    }

    /// <summary>After a power cut, the only voter that still has its disk starts last.</summary>
    public static async Task AwaitLastDiskAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster[0].Node.Store.IncrementAsync("kept");
        await cluster.World.PassAsync(1);
        await Task.WhenAll(cluster.Instances.Select(cluster.CrashAsync));
        await cluster.CrashAndStartAsync(cluster.Instances[..2], isReplaced: true);
        await cluster.StartAsync(cluster[3]);
        await cluster.World.PassAsync(25);
        await cluster.StartAsync(cluster[2]);
        await cluster.World.PassAsync(30);

        await new Operator(cluster).RepairAsync();
        if (await cluster[3].Node.Store.IncrementAsync("kept") != 2)
        {
            throw new ViolationException("writes-stay", "the store is empty, although a voter has kept its disk");
        }
    }

    private static async Task ReplaceVotersAsync(Deployment cluster, int returning)
    {
        cluster.IsIdle = true;
        var voters = cluster.Instances[..3];
        voters[returning..].ForEach(static voter => voter.IsWanted = false);
        await cluster.CrashAsync(voters[2]);
        await cluster.CrashAndStartAsync([cluster[3]], isReplaced: true);
        await cluster.World.PassAsync(2);
        await cluster.CrashAndStartAsync(voters, isReplaced: true);
    }
}
