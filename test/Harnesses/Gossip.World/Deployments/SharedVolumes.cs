using Gossip.Paxos;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Two machines open one volume, whose file locks do not reach from one to the other.</summary>
/// <remarks>The world's locks do work. So the second machine gets a copy, and the first gets the identity files that the second has written.</remarks>
internal static class SharedVolumes
{
    private const string IdentityFiles = "identity";

    public static async Task ReattachEachAsync(Deployment cluster)
    {
        foreach (var instance in cluster.Wanted)
        {
            var health = await TryReattachAsync(cluster, instance);
            Demand(health?.Status == HealthStatus.Unhealthy, $"the process that {instance} should replace says: {health?.Description}");
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>The only voter hangs after it has opened the table, and before it opens the lock store.</summary>
    public static async Task ReattachWhileStoreOpensAsync(Deployment cluster)
    {
        var voter = cluster[(await cluster[0].Node.GetTableStatusAsync()).IsVoter ? 0 : 1];
        voter.Disk!.OpeningTime = TimeSpan.FromSeconds(25);
        await cluster.CrashAndStartAsync([voter], isReplaced: false);
        await cluster.World.PassAsync(5);
        var hung = voter.Process;

        var health = await TryReattachAsync(cluster, voter);

        var lockStore = Path.Combine(hung.Disk!.Folder, OutdatedMark.LockStoreFolder);
        var successorsLockStore = Path.Combine(voter.Disk.Folder, OutdatedMark.LockStoreFolder);
        Demand(StorageDirectory.PeekIdentity(lockStore) == StorageDirectory.PeekIdentity(successorsLockStore), $"{hung} has taken the lock store back");
        Demand(health?.Status == HealthStatus.Unhealthy, $"{hung} says: {health?.Description}");
    }

    /// <summary>A new node hangs before it has created the table, and then yields. Its error must not advise moving the successor's directory away.</summary>
    public static async Task ReattachBeforeFirstVoteAsync(Deployment cluster)
    {
        cluster.StartClient(); // members publish only to a subscriber
        await cluster.World.PassAsync(3);
        await cluster.CrashAndStartAsync([cluster[0]], isReplaced: true);
        await cluster.World.PassAsync(0.3);
        var hung = cluster[0].Process;

        await TryReattachAsync(cluster, cluster[0]);

        Demand(hung.Node.FatalError is TableStoreException { Failure: TableStoreFailure.InUse }, $"{hung} says: {hung.Node.FatalError?.Message}");
    }

    /// <summary>Neither process has a table or a member, so both claims stay open. The first process asks the second.</summary>
    public static async Task ReattachWhileAloneAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Pods.Of(1) with { Directories = Directories.All });
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: true);
        await world.PassAsync(10);

        // After a restart on its own machine, the first process has the higher rank.
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false);
        await world.PassAsync(10);
        var hung = cluster[0].Process;

        await TryReattachAsync(cluster, cluster[0]);

        Demand(hung.Node.FatalError is TableStoreException { Failure: TableStoreFailure.InUse }, $"{hung} says: {hung.Node.FatalError?.Message}");
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>The first process has met a member, which has left since. The second meets none, and has no table.</summary>
    public static async Task ReattachLastMemberAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Pods.Of(2) with { Directories = Directories.All });
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: true);
        await world.PassAsync(20);
        await cluster.ScaleAsync(1);
        await world.PassAsync(10);

        await TryReattachAsync(cluster, cluster[0]);

        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    /// <summary>
    /// The directory moves on while its first machine still hangs. The copy on the second machine must be marked, and the directory must not.
    /// </summary>
    public static async Task ReattachAndMoveAsync(Deployment cluster)
    {
        var reattaching = TryReattachAsync(cluster, cluster[2]);
        await cluster.World.PassAsync(10);
        await MovedDirectories.PlayAsync(cluster);
        await reattaching;
    }

    /// <summary>A machine hangs, and its volume goes to a new one. The first machine then runs on.</summary>
    /// <returns>The last health of the first process, or null if another event got in the way.</returns>
    public static async Task<HealthReportEntry?> TryReattachAsync(Deployment cluster, Instance instance)
    {
        if (instance.Disk is null || cluster.IsSeed(instance) || !instance.IsWanted || !Copies.IsAliveForAll(cluster, instance))
        {
            return null;
        }

        var hung = instance.Process;
        var pause = cluster.Faults.PauseAsync(hung, 40);
        var oldDisk = instance.Disk;
        var copy = cluster.Copy(instance);
        var volume = copy.Disk!;
        instance.Machine = copy.Machine;
        instance.Disk = volume;
        cluster.Registers.Deleted.Add(hung);
        var successor = cluster.StartTwin(instance);
        await cluster.World.PassAsync(39);
        HealthReportEntry? health = null;
        if (successor.IsRunning && Copies.IsAliveForAll(cluster, instance))
        {
            volume.CopyTo(oldDisk, IdentityFiles);
            await pause;
            await cluster.World.PassAsync(20);
            health = hung is { IsRunning: true, Time.IsPaused: false } ? await hung.CheckHealthAsync() : null;
        }

        if (hung.Node.RuntimeOrNull?.Claim is { IsHeld: true }
            && successor.Node.FatalError is TableStoreException { Failure: TableStoreFailure.InUse }
            && successor.IsRunning)
        {
            cluster.World.Causes.Add(KnownLimit.NewOwnerStopped);
        }

        cluster.Faults.Crash(hung);
        await hung.Ended;
        Demand(volume.Identity is not { IsOutdated: true }, $"the only directory of {instance} is marked");
        return health;
    }

    /// <summary>The only node's successor starts too early, twice. It must run once its predecessor has stopped.</summary>
    public static async Task StartSuccessorFirstAsync(Deployment cluster)
    {
        var old = cluster[0];
        cluster.IsIdle = true;
        await cluster.World.PassAsync(10);
        var successor = cluster.Copy(old);
        for (var left = 2; left > 0; left--)
        {
            var cut = cluster.CutOffAsync([successor], 0.2);
            var process = cluster.StartTwin(successor);
            await cluster.World.PassAsync(0.1);
            successor.Disk!.CopyTo(old.Disk!, IdentityFiles);
            await cut;
            await cluster.World.UntilAsync(10, () => process.Ended.IsCompleted);
            Demand(process.Refusal is TableStoreException { Failure: TableStoreFailure.InUse }, $"{successor} says: {process.Refusal?.Message}");
        }

        await cluster.StopAsync(old);
        cluster.Instances[0] = successor;
        await cluster.StartAsync(successor);
    }

    private static void Demand(bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException("one-identity", fault);
        }
    }
}
