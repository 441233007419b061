using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>What operators see and do when data directories are empty.</summary>
internal static class EmptyDirectories
{
    private const int TableMissingEvent = 123;

    public static async Task LoseAllAsync(NodeWorld world)
    {
        var cluster = await Mounts.StartAsync(world);
        await cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: true);
        await Recovery.DemandWorkingOrAdviceAsync(cluster);
    }

    public static async Task LiveAsync(NodeWorld world)
    {
        var cluster = await Mounts.StartAsync(world);
        Func<Task>[] steps =
        [
            () => cluster.ScaleAsync(5),
            () => cluster.RollAsync(surges: false),
            () => cluster.CrashAndStartAsync([world.Pick(cluster.Wanted)], isReplaced: true),
            () => cluster.ScaleAsync(world.Pick(1, 2)),
            () => RestartAllAsync(cluster),
            () => cluster.ScaleAsync(3),
            () => RestartAllAsync(cluster),
            () => cluster.CrashAndStartAsync(cluster.Wanted, isReplaced: false),
            () => cluster.CrashAndStartAsync([world.Pick(cluster.Wanted)], isReplaced: true),
        ];
        foreach (var step in steps)
        {
            await step();
            await world.PassAsync(5);
            await Recovery.DemandWorkingAsync(cluster);
            await UntilAllVotersServeAsync(cluster);
        }

        Demand(!cluster.Registers.HasSuccessor && world.Excuses.Count == 0, "the cluster has lost a register");
    }

    public static async Task RecoverAsync(Deployment cluster)
    {
        await LoseTwoDisksAsync(cluster);
        foreach (var waiting in cluster.Wanted)
        {
            await DemandHealthAsync(waiting, HealthStatus.Unhealthy, "volumes are mounted", waiting.Disk!.Folder, "`gossip table recover`");
        }

        cluster.Registers.OnOperator();
        var tool = cluster.StartUnlisted(disk: null, votes: true);
        cluster.Registers.Add(tool);
        await cluster.World.PassAsync(1);
        await tool.Node.RecoverAsync();
        await tool.StopAsync();

        await cluster.World.PassAsync(30);
        await Task.WhenAll(cluster.Wanted.Select(static member => DemandHealthAsync(member, HealthStatus.Healthy)));
    }

    /// <summary>Two new nodes, which are most of the seeds, start while the only old one is down.</summary>
    public static async Task GrowWhileDownAsync(Deployment cluster)
    {
        await cluster.StopAsync(cluster[0]);
        cluster.FurtherSeeds.AddRange(2, 3);
        Instance[] added = [cluster.Add(), cluster.Add()];
        await cluster.World.PassAsync(9);
        foreach (var waiting in added)
        {
            await DemandHealthAsync(waiting, HealthStatus.Unhealthy, "volumes are mounted", "`gossip table init`", "Founding = Seeds");
            Demand(waiting.Process.Logged.Contains(TableMissingEvent), $"{waiting} waits in silence");
        }

        await cluster.World.PassAsync(60);
        await cluster.StartAsync(cluster[0]);
    }

    /// <summary>Two of the three seeds have no directory. They must not create a table that the third would then take for the cluster's.</summary>
    public static async Task WaitBesideWorkersAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        cluster[0].Disk = cluster.World.CreateDisk();
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
        await cluster.World.PassAsync(30);
        await Task.WhenAll(cluster.Wanted.Select(static waiting => DemandHealthAsync(waiting, HealthStatus.Unhealthy, "`gossip table init`")));
        await new Operator(cluster).RepairAsync();
    }

    /// <summary>A stated setting lets the nodes create the first table. It does not let them recover it.</summary>
    public static async Task LoseTwoWithSeedsAsync(Deployment cluster)
    {
        await LoseTwoDisksAsync(cluster);
        await cluster.World.PassAsync(90);
        await Task.WhenAll(cluster.Wanted.Select(static waiting => DemandHealthAsync(waiting, HealthStatus.Unhealthy, "`gossip table recover`")));
        await new Operator(cluster).RepairAsync();
    }

    public static async Task RecoverWithoutDirectoriesAsync(Deployment cluster)
    {
        await LoseTwoDisksAsync(cluster);
        await Task.WhenAll(cluster.Wanted.Select(static member => DemandHealthAsync(member, HealthStatus.Healthy)));
    }

    public static async Task BootIntactDiskLastAsync(NodeWorld world)
    {
        var cluster = await Deployment.StartAsync(world, Copies.Three with { Founding = TableFounding.Seeds });
        await cluster[2].Node.Store.IncrementAsync("kept");
        await world.PassAsync(1);
        await cluster.CrashAsync(cluster[2]);
        await LoseTwoDisksAsync(cluster);
        await cluster.StartAsync(cluster[2]);
        await world.PassAsync(15);

        Task read = cluster[2].Node.Table.ReadAllAsync();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var advice = read.Exception?.Message ?? "";
        Demand(advice.Contains("only copy", StringComparison.Ordinal) && !advice.Contains("remove", StringComparison.Ordinal), advice);

        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        await cluster.StartAsync(cluster[2]);
        await world.PassAsync(3);
        await LoseTwoDisksAsync(cluster);
        await new Operator(cluster).RepairAsync();
        Demand(await cluster[0].Node.Store.GetAsync("kept") is not null, "the advice has not kept the data");
    }

    /// <summary>A voter whose machine was replaced keeps its seat for a minute. Another loss in that time would be the second one.</summary>
    private static async Task UntilAllVotersServeAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        for (var seconds = 0; await cluster[0].Node.GetTableStatusAsync() is not { MissingVoters: 0, Coordination.MissingVoters: 0 }; seconds++)
        {
            Demand(seconds < 90, "a lost voter is not replaced");
            await cluster.World.PassAsync(1);
        }

        cluster.IsIdle = false;
    }

    private static async Task LoseTwoDisksAsync(Deployment cluster)
    {
        await cluster.CrashAndStartAsync([cluster[0], cluster[1]], isReplaced: true);
        await cluster.World.PassAsync(40);
    }

    private static async Task RestartAllAsync(Deployment cluster)
    {
        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
    }

    private static async Task DemandHealthAsync(Instance member, HealthStatus status, params string[] texts)
    {
        var health = await member.Process.CheckHealthAsync();
        var hasTexts = texts.All(text => health.Description!.Contains(text, StringComparison.Ordinal));
        Demand(health.Status == status && hasTexts, $"{member} is {health.Status}: {health.Description}");
    }

    private static void Demand(bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException("advice", fault);
        }
    }
}
