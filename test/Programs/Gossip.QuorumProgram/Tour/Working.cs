using Quorum.Nodes;

namespace Quorum.Tour;

/// <summary>The steps in which all three processes run.</summary>
internal static class Working
{
    public static async Task<string> FoundAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        var start = DateTimeOffset.UtcNow;
        foreach (var name in Cluster.Names)
        {
            var plan = cluster.Plan(name);
            cluster.Start(broken && name == "gamma" ? plan with { ClusterName = "another cluster" } : plan);
        }

        // The first two nodes that meet create the table. The third then becomes a voter (a member that stores the table), too.
        await WhenAllServeAsync(context);
        var time = DateTimeOffset.UtcNow - start;
        await ShowAsync(context);
        List<Status> all = [];
        foreach (var node in cluster.Running)
        {
            all.Add(await node.AskAsync<Status>(Verb.Status, token));
        }

        ClaimException.Unless(all.DistinctBy(status => (status.Incarnation, status.Epoch)).Count() == 1, "the nodes do not know the same table");
        screen.Say($"The identifier of the table is {all[0].Incarnation}.");
        return $"All three vote, {Screen.Milliseconds(time)} after the first process was started.";
    }

    public static async Task<string> WriteAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        foreach (var node in cluster.Running)
        {
            var written = await node.AskAsync<Written>(Verb.Write, token, node.Name, $"process {node.ProcessId}");
            screen.Say($"{node.Name} adds a row: version {written.Version}.");
        }

        if (broken)
        {
            await cluster.Running[0].AskAsync<Written>(Verb.Write, token, "alpha", "something else");
        }

        List<Rows> reads = [];
        foreach (var node in cluster.Running)
        {
            reads.Add(await node.AskAsync<Rows>(Verb.Read, token));
        }

        screen.Table(["row", "value", "etag"], reads[0].Items.Select(row => new[] { row.Key, row.Value, row.Etag }));
        ClaimException.Unless(reads.All(read => read.Version == cluster.Running.Length), "the version should have risen by one with each write");
        ClaimException.Unless(reads.All(read => read.Items.SequenceEqual(reads[0].Items)), "the nodes do not read the same rows");
        return $"All three read these rows at version {reads[0].Version}.";
    }

    public static async Task<string> RaceAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        var before = (await Task.WhenAll(cluster.Running.Select(node => node.AskAsync<Rows>(Verb.Read, token)))).Max(read => read.Version);
        screen.Say($"All three have read version {before}. Now each writes the same row, provided that the table is still at that version.");
        List<Written> outcomes = [];
        foreach (var node in broken ? cluster.Running : [])
        {
            outcomes.Add(await node.AskAsync<Written>(Verb.Write, token, "race", node.Name)); // Write rereads the version, so all three succeed
        }

        if (!broken)
        {
            outcomes.AddRange(await Task.WhenAll(cluster.Running.Select(node => node.AskAsync<Written>(Verb.Put, token, "race", node.Name))));
        }

        screen.Table(
            ["node", "result"],
            cluster.Running.Zip(outcomes, (node, outcome) => new[] { node.Name, outcome.Done ? "done" : "another write came first" }));
        var after = await cluster.Running[^1].AskAsync<Rows>(Verb.Read, token);
        ClaimException.Unless(outcomes.Count(outcome => outcome.Done) == 1, "exactly one write should have succeeded");
        ClaimException.Unless(after.Version == before + 1, $"the version should be {before + 1}, and is {after.Version}");
        var winner = cluster.Running.Zip(outcomes).Single(pair => pair.Second.Done).First.Name;
        ClaimException.Unless(after.Items.Single(row => row.Key == "race").Value == winner, "the row is not the winner's");
        return $"{winner} succeeded, and version {after.Version} contains its row.";
    }

    /// <summary>Waits until each process sees three available voters, itself among them.</summary>
    public static async Task WhenAllServeAsync(StepContext context)
    {
        foreach (var node in context.Cluster.Running)
        {
            await node.WhenAsync(
                "three available voters",
                status => status is { IsVoter: true, Diagnosis.Length: 0 } && status.Seats.Length == Cluster.Names.Length,
                context.Token);
        }
    }

    /// <summary>Shows what each process knows about the table and its voters.</summary>
    public static async Task ShowAsync(StepContext context)
    {
        var (cluster, screen, _, token) = context;
        List<string[]> rows = [];
        Status? last = null;
        foreach (var node in cluster.Running)
        {
            last = await node.AskAsync<Status>(Verb.Status, token);
            rows.Add([
                node.Name,
                $"{node.ProcessId}",
                last.IsVoter ? "yes" : "no",
                last.IsCoordinator ? "yes" : "",
                $"{last.Epoch}",
                last.Version is { } version ? $"{version}" : "-",
            ]);
        }

        screen.Table(["node", "process", "votes", "coordinator", "epoch", "version"], rows);
        screen.Table(
            ["voter", "address", "data", $"{cluster.Running[^1].Name} sees it as"],
            last!.Seats.OrderBy(seat => cluster.NameOf(seat.Address), StringComparer.Ordinal).Select(seat => new[]
            {
                cluster.NameOf(seat.Address),
                seat.Address,
                seat.IsDurable switch { true => "on disk", false => "in memory", null => "?" },
                seat.State.ToString(),
            }));
    }
}
