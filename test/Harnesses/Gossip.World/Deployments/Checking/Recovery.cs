using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Checks that after the faults everything works in time, or that the health checks name a remedy that works.</summary>
internal static class Recovery
{
    /// <summary>It covers a slow store, the minute for which a voter or a succession waits for a node with a directory, and the retries of seeds.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(150);

    private static readonly string[] Advice =
    [
        "`gossip table recover`", "Stop this node's side", "Stop the other side", "raise Table.InitialNodes", "start the missing nodes",
        "`kubectl delete replicaset`", Operator.StartAnew,
    ];

    /// <summary>What a bootstrap node says whose damaged log was the only copy, and what the nodes say that wait for it.</summary>
    private static readonly string[] AdviceOnDamage = ["move this node's data directory away", "see their health checks"];

    public static async Task DemandWorkingAsync(Deployment cluster)
    {
        if (await WaitAsync(cluster) is { } problem)
        {
            throw new ViolationException("recovery", problem);
        }
    }

    public static async Task DemandWorkingOrAdviceAsync(Deployment cluster)
    {
        cluster.World.Note("the faults end");
        if (await WaitAsync(cluster) is not { } problem)
        {
            return;
        }

        if (cluster.Registers is { MayBeSplit: false, LacksMajority: false })
        {
            throw new ViolationException("recovery", problem);
        }

        string[] remedies = cluster.Registers.HasDamagedTable ? [.. Advice, .. AdviceOnDamage] : Advice;
        foreach (var member in cluster.Wanted)
        {
            var health = await member.Process.CheckHealthAsync();
            if (health.Status == HealthStatus.Healthy || !remedies.Any(advice => health.Description!.Contains(advice, StringComparison.OrdinalIgnoreCase)))
            {
                throw new ViolationException("advice", $"{member} is {health.Status}: {health.Description} But {problem}");
            }
        }

        cluster.World.Excuses.Add(cluster.Registers.MayBeSplit ? Excuse.TwoClusters : Excuse.LostMajority);
        await new Operator(cluster).RepairAsync();
    }

    /// <summary>Waits until everything works. Returns the problem that remains at the limit, or null.</summary>
    public static async Task<string?> WaitAsync(Deployment cluster)
    {
        var (world, start) = (cluster.World, cluster.World.Time.Now);
        string? problem;
        do
        {
            cluster.IsIdle = world.Time.Now - start > Limit / 10;
            await world.PassAsync(cluster.IsIdle ? 5 : 1);
            problem = await FindProblemAsync(cluster);
        }
        while (problem is not null && world.Time.Now - start < Limit);

        cluster.IsIdle = false;
        return problem;
    }

    private static async Task<string?> FindProblemAsync(Deployment cluster)
    {
        HashSet<Guid> registers = [];
        foreach (var process in cluster.World.Processes.FindAll(static process => !process.IsEnding))
        {
            try
            {
                if (await FindProblemAsync(cluster, process, registers) is { } problem)
                {
                    return $"{process} {problem}";
                }
            }
            catch (GossipException e)
            {
                return $"a call of {process} fails: {e.Message}";
            }
        }

        return registers.Count > 2 ? "the nodes have different tables or lock stores" : null;
    }

    private static async Task<string?> FindProblemAsync(Deployment cluster, NodeProcess process, HashSet<Guid> registers)
    {
        if (await process.CheckHealthAsync() is { Status: HealthStatus.Unhealthy } health)
        {
            return $"is not ready: {health.Description}";
        }

        await process.Node.Table.ReadAllAsync();
        await cluster.Store.CountAsync(process);
        await using var held = await process.Node.Locks.TryAcquireAsync($"{process}");
        foreach (var other in cluster.Wanted.Where(other => other.Process != process))
        {
            if (!other.Process.IsRunning || !await cluster.Messages.TrySendAsync(process, other.Process))
            {
                return $"cannot send to {other}";
            }
        }

        var table = await process.Node.GetTableStatusAsync();
        registers.UnionWith([table.Incarnation, table.Coordination!.Incarnation]);
        return held is null ? "gets no lock" : SameVoters.FindProblem(cluster, table, table.Coordination) ?? FindLackOfDisks(cluster, table.Coordination);
    }

    /// <summary>While nodes with directories run, only they vote. Beyond loopback, each write must be on two of their disks.</summary>
    private static string? FindLackOfDisks(Deployment cluster, TableStatus store)
    {
        var disks = cluster.Wanted.Count(static member => member is { Disk: not null, Node.Options.Table.Votes: true });
        var needed = Math.Min(disks, cluster.Layout.IsLaptop ? 1 : 2);
        var hasVoteInMemory = disks > 0 && store.Voters.Any(static voter => voter.IsDurable == false);
        return hasVoteInMemory || store.Voters.Length < needed ? $"has the voters {string.Join(", ", store.Voters)} beside {disks} disks" : null;
    }
}
