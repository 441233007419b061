using System.Globalization;
using Gossip;
using Tour.Nodes;

namespace Tour.Chapters;

/// <summary>The steps in which nodes crash, restart and leave.</summary>
internal static class Lifecycle
{
    public static async Task<string> KillAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        var beta = cluster.Beta;
        var id = beta.Latest().Local.Id;
        screen.Say($"beta, process {beta.ProcessId}, is killed, as by a crash.");
        var start = DateTimeOffset.UtcNow;
        if (!broken)
        {
            beta.Kill();
            await cluster.RemoveAsync(beta);
        }

        List<string[]> rows = [];
        List<Reasons> reasons = [];
        NodeProcess[] survivors = [cluster.Alpha, cluster.Gamma];
        foreach (var survivor in survivors)
        {
            var dead = await survivor.WhenAsync<Snapshot>("beta die", view => view.Find(id)?.State == MemberState.Dead, token);
            var suspect = survivor.Snapshots().FirstOrDefault(view => view.Time >= start && view.Find(id)?.State == MemberState.Suspect);
            rows.Add([
                survivor.Name,
                suspect is null ? "it learned of the death first" : Screen.Milliseconds(suspect.Time - start),
                Screen.Milliseconds(dead.Time - start),
            ]);
            reasons.Add(await survivor.AskAsync<Reasons>(Verb.Explain, token, id));
        }

        screen.Table(["survivor", "suspects beta after", "declares it dead after"], rows);
        foreach (var (survivor, reason) in survivors.Zip(reasons))
        {
            screen.Reasons($"why {survivor.Name} believes that beta is dead", reason.Text);
        }

        ClaimException.Unless(reasons.All(reason => reason is { State: MemberState.Dead, DeclaredDeadBy: not null }), "a survivor does not know which node declared beta dead");

        // A refusal that takes longer than the probe, as on a busy machine, counts as no answer.
        EvidenceKind[] evidence = [.. reasons.Where(reason => reason.Accusers.Length > 0).SelectMany(reason => reason.Evidence)];
        var isRefused = evidence.Contains(EvidenceKind.StreamProbeRefused);
        ClaimException.Unless(isRefused || evidence.Contains(EvidenceKind.StreamProbeTimedOut), "no survivor tried beta's TCP port, and accused beta");
        return $"Both survivors see beta as dead, and know why: probes without an answer, {(isRefused ? "a refused" : "an unanswered")} TCP connection, and accusers.";
    }

    public static async Task<string> RestartAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        var before = cluster.Alpha.Latest().Peers.Single(peer => peer is { Name: "beta", State: MemberState.Dead });
        var plan = cluster.Plan("beta", cluster.Alpha.Latest().Local.Address);
        var beta = await cluster.StartAsync(broken ? plan with { Name = "delta" } : plan, token);
        var starting = await beta.WhenAsync<Starting>("its own start", _ => true, token);
        var after = beta.Latest().Local;
        screen.Table(
            ["beta", "identity", "generation", "address"],
            new[] { ("before", before), ("now", after) }.Select(row => new[]
            {
                row.Item1, NodeId.Parse(row.Item2.Id).Prefix, row.Item2.Generation.ToString("x", CultureInfo.InvariantCulture), row.Item2.Address,
            }));
        ClaimException.Unless(before.Id == after.Id, "a restart with the same name should have the same identity");
        ClaimException.Unless(after.Generation > before.Generation, "a restart should have a higher generation");

        List<string> times = [];
        foreach (var other in new[] { cluster.Alpha, cluster.Gamma })
        {
            var back = await other.WhenAsync<Snapshot>(
                "beta's new generation",
                view => view.Find(after.Id) is { State: MemberState.Alive } peer && peer.Generation == after.Generation,
                token);
            times.Add($"{other.Name} after {Screen.Milliseconds(back.Time - starting.Time)}");
        }

        return $"The others see the same node, alive in a new generation: {string.Join(", ", times)}.";
    }

    public static async Task<string> LeaveAsync(StepContext context)
    {
        var (cluster, screen, broken, token) = context;
        var gamma = cluster.Gamma;
        var id = gamma.Latest().Local.Id;
        var start = DateTimeOffset.UtcNow;
        if (broken)
        {
            gamma.Kill();
        }
        else
        {
            await gamma.TellAsync(Verb.Leave, token);
        }

        var exitCode = await gamma.StopAsync(token);
        screen.Say($"gamma leaves, and its process ends with exit code {exitCode}.");
        await cluster.RemoveAsync(gamma);
        List<string[]> rows = [];
        foreach (var other in new[] { cluster.Alpha, cluster.Beta })
        {
            var gone = await other.WhenAsync<Snapshot>(
                "gamma leave", view => view.Time >= start && view.Find(id) is { State: MemberState.Left or MemberState.Dead }, token);
            rows.Add([other.Name, gone.Find(id)!.State.ToString(), Screen.Milliseconds(gone.Time - start)]);
            ClaimException.Unless(gone.Find(id)!.State == MemberState.Left, $"{other.Name} saw gamma as dead, but it should have left");
        }

        screen.Table(["node", "sees gamma as", "after"], rows);
        ClaimException.Unless(exitCode == 0, "gamma should have ended with exit code 0");
        return "gamma announced that it left, so no node had to declare it dead.";
    }
}
