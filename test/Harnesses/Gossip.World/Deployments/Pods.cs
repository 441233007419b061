namespace Gossip.World;

/// <summary>Scenarios of clusters whose seeds list all instances. They must heal without a person, and never have two tables.</summary>
internal static class Pods
{
    public static Layout Of(int nodes) => new(nodes, Seeds: 0) { ListsAll = true, HasSiloPorts = true };

    public static async Task LoseMajorityAsync(Deployment cluster)
    {
        var before = await TakeTokenAsync();
        await cluster.CrashAndStartAsync([.. Voters(cluster).Take(2)], isReplaced: true);
        await HealsWithinAsync(cluster, 60);
        Demand(await TakeTokenAsync() > before, "the tokens of the successor are not higher");

        async Task<long> TakeTokenAsync()
        {
            await using var held = await cluster[0].Node.Locks.AcquireAsync("token");
            return held.Token;
        }
    }

    /// <summary>The oldest node is lost just after it has created a successor, of which no other node has a copy yet.</summary>
    public static async Task LoseCreatorAsync(Deployment cluster)
    {
        await KeepAsync(cluster);
        var (voters, isLost) = (Voters(cluster), false);
        Demand(voters.Count == 5, "not each of five pods has a copy");
        var survivor = voters[1].Node.CoordinationOrNull!.Host!.Register.Engine;
        cluster.World.Happened += () =>
        {
            if (!isLost && survivor is { HistoryId.Ordinal: 1, Acceptor.Staged: null, Acceptor.Value: null })
            {
                isLost = true;
                cluster.World.Watch(cluster.CrashAndStartAsync([voters[0]], isReplaced: true));
            }
        };
        await cluster.CrashAndStartAsync(voters[2..], isReplaced: true);
        Demand(await cluster.World.UntilAsync(120, () => survivor.HistoryId.Ordinal == 2), "the first successor was not lost");
        await DemandKeptAsync(cluster);
    }

    /// <summary>All pods but one are lost at once. That one has the highest id of the spare ones, if there are any.</summary>
    public static async Task LoseAllButOneAsync(Deployment cluster)
    {
        await KeepAsync(cluster);
        var survivor = cluster.Wanted.MaxBy(static one => (!one.Node.TableOrNull!.Agreement.Engine.IsVoter, one.Node.Id))!;
        await cluster.CrashAndStartAsync(cluster.Wanted.FindAll(one => one != survivor), isReplaced: true);
        await DemandKeptAsync(cluster);
    }

    /// <summary>The last pod with a copy stops cleanly, beside replacements that have no table yet.</summary>
    public static async Task StopLastCopyAsync(Deployment cluster)
    {
        await KeepAsync(cluster);
        var last = cluster.Wanted.MinBy(static one => one.Node.TableOrNull!.Agreement.Engine.IsVoter)!;
        await cluster.CrashAndStartAsync(cluster.Wanted.FindAll(one => one != last), isReplaced: true);
        await WatchAsync(cluster, 2);
        last.IsWanted = false;
        await cluster.StopAsync(last);
        await DemandKeptAsync(cluster);
    }

    /// <summary>The same, while the replacements cannot reach a member that does not vote.</summary>
    public static async Task StopLastCopyBesideCutAsync(Deployment cluster)
    {
        var site = cluster.StartSite();
        await WatchAsync(cluster, 3);
        var cut = cluster.Faults.CutAsync([site.Machine], [.. Enumerable.Range(site.Machine + 1, 3)], 30);
        await StopLastCopyAsync(cluster);
        await cut;
    }

    /// <summary>The last pod with a copy crashes before its replacements have fetched it.</summary>
    public static async Task LoseAllCopiesAsync(Deployment cluster)
    {
        var (old, added) = (cluster.Wanted, cluster.Add());
        cluster.World.Happened += () =>
        {
            if (added.Node.CoordinationOrNull?.Host is not null && old.Exists(static one => !one.Process.HasCrashed))
            {
                old.ForEach(static one => one.IsWanted = false);
                old.ForEach(one => cluster.Faults.Crash(one.Process));
            }
        };
        await cluster.World.UntilAsync(30, () => old[0].Process.HasCrashed);
        await Recovery.DemandWorkingAsync(cluster);
        var health = await added.Process.CheckHealthAsync();
        Demand(
            health.Description!.Contains("`gossip store import FILE`", StringComparison.Ordinal),
            $"the store is empty, but the health check says: {health.Description}");
    }

    /// <summary>Most pods crash, or are lost, while a rollout is stuck.</summary>
    public static async Task CrashBesideStuckPodAsync(Deployment cluster, bool isReplaced)
    {
        cluster.AddStuckPod();
        await WatchAsync(cluster, 40);
        await cluster.CrashAndStartAsync([.. cluster.Wanted.Take(2)], isReplaced);
        await HealsWithinAsync(cluster, 45);
    }

    /// <summary>All pods restart in place behind a network policy, and so none of them knows the others.</summary>
    public static Task RestartBehindPolicyAsync(Deployment cluster) =>
        RejectAsync(cluster, [cluster[0]], cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false));

    /// <summary>A policy rejects all ports between the voters. They are known, so a refusal proves nothing.</summary>
    public static async Task RejectVotersAsync(Deployment cluster)
    {
        await WatchAsync(cluster, 40);
        cluster.World.Network.RejectsAllPorts = true;
        await RejectAsync(cluster, [cluster[0]], Task.CompletedTask);
        Demand(!cluster.Registers.HasSuccessor, "voters were given up for a refusal");
    }

    public static async Task ScaleThroughZeroAsync(Deployment cluster)
    {
        await cluster.ScaleAsync(0);
        cluster.Instances.ForEach(cluster.Replace);
        await cluster.ScaleAsync(2);
        await HealsWithinAsync(cluster, 20);
    }

    /// <summary>The first node's list still has only itself when the two new voters are cut off.</summary>
    public static async Task CutBeforeListedAsync(Deployment cluster, double lag)
    {
        await WatchAsync(cluster, 40);
        cluster.List.Lag = machine => machine == 1 ? lag : 0;
        await cluster.ScaleAsync(3);
        await cluster.World.UntilAsync(10, () => Voters(cluster).Count == 3);
        await CutAsync(cluster, [cluster[0]], 60);
    }

    /// <summary>
    /// The first node restarts while its late list has only itself. The new node must contact it, although its own list is empty for a while.
    /// </summary>
    /// <remarks>To keep the earlier seeds is no mend. A cluster with an empty list would absorb a new one that starts at one of its old addresses.</remarks>
    public static async Task RestartBeforeListedAsync(Deployment cluster)
    {
        cluster.List.Lag = static machine => machine == 1 ? 30 : 0;
        await cluster.ScaleAsync(2);
        await WatchAsync(cluster, 3);
        await cluster.StopAsync(cluster[0]);
        cluster.List.Distort = static (machine, listed) => machine == 1 ? listed : [];
        await WatchAsync(cluster, 4);
        await cluster.StartAsync(cluster[0]);
        await WatchAsync(cluster, 10);
        cluster.List.Distort = static (_, listed) => listed;
    }

    /// <summary>An injected bug: each side's list drops the nodes that it cannot reach.</summary>
    public static Task ListOnlyReachableAsync(Deployment cluster)
    {
        cluster.List.Distort = static (machine, listed) => machine == 1 ? [1] : listed[1..];
        return CutAsync(cluster, [cluster[0]], 60);
    }

    /// <summary>Two voters are deleted by force, and run on behind a partition. They still read the list.</summary>
    public static async Task DeleteByForceAsync(Deployment cluster)
    {
        await WatchAsync(cluster, 30);
        var deleted = cluster.Instances[1..];
        await using var held = await deleted[0].Node.Locks.AcquireAsync("deleted");
        cluster.Instances.RemoveRange(1, 2);
        await CutAsync(cluster, deleted, 45);
        Demand(cluster.Registers.HasSuccessor && !held.IsHeld, "the deleted voters were not given up, or kept a lock");
        await WatchAsync(cluster, 40);
        var write = deleted[0].Node.Store.IncrementAsync("late");
        await ((Task)write).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Demand(write.IsFaulted, "a node that is off the list has written");
        await Task.WhenAll(deleted.Select(cluster.CrashAsync));
    }

    /// <summary>All pods are deleted by force, and run on. The new ones find only each other on the list, so the old ones must call them.</summary>
    public static async Task DeleteAllByForceAsync(Deployment cluster)
    {
        await KeepAsync(cluster);
        for (var round = 0; round < 12; round++)
        {
            await WatchAsync(cluster, 20 + (0.5 * round)); // at each point between two polls of the seeds
            var deleted = cluster.Wanted;
            deleted.ForEach(cluster.DeleteByForce);
            await WatchAsync(cluster, 12);
            await Task.WhenAll(deleted.Select(cluster.CrashAsync));
        }

        await DemandKeptAsync(cluster);
    }

    /// <summary>Two voters are off the list for long, but have directories, or the seeds are not declared to list all.</summary>
    public static async Task AwaitVotersAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Instances[1..].Select(cluster.CrashAsync));
        await cluster.ScaleAsync(1);
        await WatchAsync(cluster, 120);
        Demand(!cluster.Registers.HasSuccessor, "voters were given up");
        await cluster.ScaleAsync(3);
    }

    public static async Task KillAfterEarlierDeathAsync(Deployment cluster)
    {
        await cluster.CrashAndStartAsync([cluster[0]], isReplaced: true);
        await WatchAsync(cluster, 30);
        await cluster.CrashAndStartAsync(cluster.Instances[1..], isReplaced: false);
        await HealsWithinAsync(cluster, 35);
    }

    public static async Task LoseOneAfterCleanStopAsync(Deployment cluster)
    {
        var voters = Voters(cluster);
        voters[0].IsWanted = voters[1].IsWanted = false;
        await cluster.StopAsync(voters[0]);
        await cluster.World.PassAsync(3);
        await cluster.CrashAsync(voters[1]);
    }

    /// <summary>The lowest instance gets the signal first, and the highest last.</summary>
    public static async Task ShrinkSetThroughZeroAsync(Deployment cluster)
    {
        await cluster.ScaleAsync(6);
        await Recovery.DemandWorkingAsync(cluster);
        await Task.WhenAll(cluster.Instances.Select(async (instance, index) =>
        {
            await cluster.World.PassAsync(0.25 * index);
            await cluster.StopAsync(instance);
        }));
        await cluster.ScaleAsync(3);
    }

    /// <summary>Passes only if the check finds the second table of a scenario with an injected bug.</summary>
    public static Func<NodeWorld, Task> FindsInjectedBug(Layout layout, Func<Deployment, Task> scenario) => async world =>
    {
        var cluster = await Deployment.StartAsync(world, layout);
        await world.PassAsync(6);
        var playing = scenario(cluster);
        await playing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Demand(playing.Exception?.InnerException is ViolationException && CountTables(world.Processes) > 1, "the injected bug was not found");
    };

    private static List<Instance> Voters(Deployment cluster) => cluster.Wanted.FindAll(static one => one.Node.TableOrNull?.Agreement.Engine.IsVoter == true);

    private static async Task CutAsync(Deployment cluster, List<Instance> side, double seconds)
    {
        var cut = cluster.CutOffAsync(side, seconds);
        await WatchAsync(cluster, seconds);
        await cut;
    }

    private static Task RejectAsync(Deployment cluster, List<Instance> side, Task meanwhile) =>
        Task.WhenAll(Firewalls.RejectAsync(cluster, side), WatchAsync(cluster, Firewalls.PolicySeconds), meanwhile);

    private static async Task KeepAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster[0].Node.Store.IncrementAsync("kept");
        await WatchAsync(cluster, 1);
    }

    private static async Task DemandKeptAsync(Deployment cluster)
    {
        await Recovery.DemandWorkingAsync(cluster);
        Demand(await cluster.Wanted[0].Node.Store.IncrementAsync("kept") == 2, "the store is empty, although a copy survived");
    }

    public static async Task WatchAsync(Deployment cluster, double seconds)
    {
        if (await cluster.World.UntilAsync(seconds, () => HasUnexcusedTable(cluster)))
        {
            throw new ViolationException("one-majority", "two tables have a majority");
        }
    }

    private static bool HasUnexcusedTable(Deployment cluster)
    {
        if (cluster.Registers.HasBlindFounder || CountTables(cluster.World.Processes) <= 1)
        {
            return false;
        }

        if (CountTables(cluster.World.Processes.Except(cluster.Stranded)) > 1)
        {
            return true;
        }

        cluster.World.Excuses.Add(Excuse.DeletedPodsRunOn);
        return false;
    }

    /// <summary>Counts the tables of which a majority of the voters runs and would vote, whatever the nodes know of each other.</summary>
    private static int CountTables(IEnumerable<NodeProcess> processes) => processes.Where(static process => process.IsRunning)
        .Select(static process => process.Node.TableOrNull!.Agreement.Engine).Where(static engine => engine is { IsVoter: true, Announcement.HasFailed: false })
        .GroupBy(static engine => engine.HistoryId.Incarnation).Count(static voters => voters.Any(voter => voters.Count() >= voter.Configuration!.Majority));

    private static async Task HealsWithinAsync(Deployment cluster, double seconds)
    {
        var start = cluster.World.Time.Now;
        await Recovery.DemandWorkingAsync(cluster);
        var taken = (cluster.World.Time.Now - start).TotalSeconds;
        cluster.World.Result = $"healed in {taken:F0} s";
        Demand(taken <= seconds, cluster.World.Result);
    }

    private static void Demand(bool condition, string problem)
    {
        if (!condition)
        {
            throw new ViolationException("pods", problem);
        }
    }
}
