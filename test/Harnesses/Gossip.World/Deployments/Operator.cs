namespace Gossip.World;

/// <summary>Does what the manual and the health checks say when a cluster stays down. The remedies must work.</summary>
internal sealed class Operator(Deployment cluster)
{
    public const string StartAnew = "stop all nodes, start them with empty data directories";

    /// <summary>The seconds after which the members know each other. The tool waits for that.</summary>
    private const double InitDelay = 3;

    private const string NoCopy = "no reachable member has a copy";

    private NodeWorld World => cluster.World;

    /// <summary>Applies remedies until the cluster works. It can have several problems, but the remedy for each gets one attempt.</summary>
    public async Task RepairAsync()
    {
        HashSet<string> applied = [];
        string? problem;
        do
        {
            var advice = await ReadAdviceAsync();
            var remedy = ListRemedies().FirstOrDefault(each => !applied.Contains(each.Advice) && Heard(advice, each.Advice).Count > 0)
                ?? throw new ViolationException("remedy", $"the cluster is down after [{string.Join(", ", applied)}]: {string.Join(" | ", advice.Values)}");
            applied.Add(remedy.Advice);
            World.Note($"the operator follows: {remedy.Advice}");
            World.Result += $" {remedy.Advice};";
            cluster.Registers.OnOperator();
            await remedy.ApplyAsync(Heard(advice, remedy.Advice));
            problem = await Recovery.WaitAsync(cluster);
        }
        while (problem is not null);
    }

    /// <summary>As <c>gossip table init</c>.</summary>
    public async Task InitializeAsync()
    {
        await World.UntilAsync(30, () => cluster.Wanted.TrueForAll(static member => member.Process.IsRunning));
        await World.PassAsync(InitDelay);
        if (!cluster.Registers.HasOperator && cluster.Wanted.Exists(static member => member.Node.TableOrNull!.Agreement.Voters is not null))
        {
            return; // at the first start, nodes without a directory may have met before any node with one
        }

        foreach (var member in cluster.Wanted.Where(static member => member.Node.Options.Table!.Votes))
        {
            if (await member.Node.GetActivityAsync(member.Node.Id) is not { AwaitsTable: true, KnowsTable: false })
            {
                throw new ViolationException("remedy", $"a new cluster is advised, but the tool would refuse it because of {member}");
            }
        }

        var tool = await StartToolAsync(TableFounding.Single);
        try
        {
            await tool.Node.Table.ReadAllAsync();
            await (await tool.Node.Locks.AcquireAsync("init")).DisposeAsync();
        }
        finally
        {
            await tool.StopAsync();
        }
    }

    private static List<Instance> Heard(Dictionary<Instance, string> advice, string text) =>
        [.. advice.Where(each => each.Value.Contains(text, StringComparison.OrdinalIgnoreCase)).Select(static each => each.Key)];

    private Remedy[] ListRemedies() =>
    [
        new("Stop this node's side", ReplaceDirectoriesAsync),
        new(StartAnew, _ => StartNewClusterAsync()),
        new("`kubectl delete replicaset`", _ => UndoRolloutAsync()),
        new("move this node's data directory away", ReplaceDirectoriesAsync),
        new("`gossip table recover`", _ => RecoverAsync()),
        new("`gossip table init`", _ => InitializeAsync()),
        new("start the missing nodes", _ => StartMissingAsync()),
        new("start the nodes once with Table.Founding = Seeds", _ => StartWithSeedsAsync()),
        new("raise Table.InitialNodes", _ => RaiseInitialNodesAsync()),
        new("continue without this node, or remove its data directory", ReplaceDirectoriesAsync),
    ];

    private async Task<Dictionary<Instance, string>> ReadAdviceAsync()
    {
        Dictionary<Instance, string> advice = [];
        foreach (var member in cluster.Wanted)
        {
            advice[member] = $"{member}: {(await member.Process.CheckHealthAsync()).Description}";
        }

        return advice;
    }

    private async Task ReplaceDirectoriesAsync(List<Instance> instances)
    {
        await Task.WhenAll(instances.Select(cluster.StopAsync));
        foreach (var instance in instances.Where(static instance => instance.Disk is not null))
        {
            instance.Disk = World.CreateDisk();
        }

        await Task.WhenAll(instances.Select(cluster.StartAsync));
    }

    private Task UndoRolloutAsync()
    {
        cluster.List.Stuck.Clear();
        return Task.CompletedTask;
    }

    private Task StartMissingAsync() => cluster.ScaleAsync(Math.Max(cluster.Layout.Nodes, cluster.Instances.Count));

    /// <summary>The setting stays, because further remedies may be needed before the table exists.</summary>
    private Task StartWithSeedsAsync()
    {
        cluster.Founding = TableFounding.Seeds;
        return RestartAllAsync();
    }

    private Task RaiseInitialNodesAsync()
    {
        cluster.InitialNodes = cluster.Wanted.Count;
        return RestartAllAsync();
    }

    private async Task RestartAllAsync()
    {
        await Task.WhenAll(cluster.Wanted.Select(cluster.StopAsync));
        await Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync));
    }

    /// <summary>As <c>gossip table recover --yes</c>.</summary>
    private async Task RecoverAsync()
    {
        var tool = await StartToolAsync(TableFounding.Never);
        string? refusal;
        try
        {
            refusal = await tool.Node.RecoverAsync() is { Table: null, Coordination: null } ? "there is nothing to recover" : null;
        }
        catch (GossipException e)
        {
            refusal = e.Message;
        }

        await tool.StopAsync();
        if (refusal?.Contains(NoCopy, StringComparison.Ordinal) == true)
        {
            await StartNewClusterAsync();
        }
        else if (refusal is not null)
        {
            throw new ViolationException("remedy", $"the health checks advise a recovery, but the tool says: {refusal}");
        }
    }

    /// <summary>Follows "All data is lost".</summary>
    private async Task StartNewClusterAsync()
    {
        World.Result += " all data is lost;";
        await Task.WhenAll(World.Processes.Select(static process => process.StopAsync()).ToList());
        await ReplaceDirectoriesAsync(cluster.Wanted);
        if (cluster.NeedsInit)
        {
            await InitializeAsync();
        }
    }

    private async Task<NodeProcess> StartToolAsync(TableFounding founding)
    {
        cluster.IsIdle = true;
        var tool = cluster.StartTool(founding);
        await World.UntilAsync(30, () => tool.IsRunning);
        return tool;
    }

    /// <param name="Advice">The words of a health check that name the remedy.</param>
    /// <param name="ApplyAsync">Applies it. It gets the members whose health checks have those words.</param>
    private sealed record Remedy(string Advice, Func<List<Instance>, Task> ApplyAsync);
}
