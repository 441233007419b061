using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.World;

/// <summary>One run in a world of its own.</summary>
/// <param name="Command">The arguments that repeat it.</param>
/// <param name="Seed">The seed of the world.</param>
/// <param name="RunAsync">Runs it. Any exception is a violation.</param>
internal sealed record Play(string Command, ulong Seed, Func<NodeWorld, Task> RunAsync);

/// <summary>Runs worlds one after the other, and reports on them.</summary>
internal sealed class Campaign(bool showsLog, Action<IServiceCollection>? bug)
{
    private readonly HappeningCounts _counts = new();
    private readonly List<Excuse> _excuses = [];
    private int _excusedRuns;
    private int _violations;

    /// <param name="plays">The runs.</param>
    /// <param name="scenario">The name in <see cref="UsualRates"/> of a random scenario. Null for scripts, which fail at a known limit too.</param>
    /// <param name="check">Judges the number of runs and their counts, and returns a violation or null.</param>
    public async Task<int> PlayAsync(IEnumerable<Play> plays, string? scenario = null, Func<int, HappeningCounts, string?>? check = null)
    {
        var begun = Stopwatch.GetTimestamp();
        var runs = 0;
        foreach (var play in plays)
        {
            await PlayOneAsync(play, acceptsLimits: scenario is not null);
            runs++;
        }

        if (check?.Invoke(runs, _counts) is { } violation)
        {
            Fail(violation);
        }

        foreach (var (excuse, count) in _excuses.CountBy(static excuse => excuse).OrderByDescending(static pair => pair.Value))
        {
            Console.WriteLine($"{count} of {runs} {(excuse is KnownLimit ? "at a limit" : "excused")}: {excuse}");
            var highest = scenario is null ? runs : UsualRates.FindHighestCount(scenario, excuse, runs);
            if (count > highest)
            {
                Fail($"rate: {excuse.Text} in {count} of {runs} runs of {scenario}. {nameof(UsualRates)} allows {highest}");
            }
        }

        Console.WriteLine($"{runs} runs, {_excusedRuns} excused, {_violations} violations in {Stopwatch.GetElapsedTime(begun).TotalSeconds:F1} s: {_counts}");
        return _violations > 0 ? 1 : 0;
    }

    private async Task PlayOneAsync(Play play, bool acceptsLimits)
    {
        var world = new NodeWorld(play.Seed, showsLog ? Console.Out : null) { Bug = bug };
        try
        {
            await world.PlayAsync(play.RunAsync);
            var excuses = string.Join("; ", world.Excuses.Select(static excuse => excuse.Text));
            Console.WriteLine($"{play.Command}: {world.Trace.Value:x16}, {world.Events} events, {world.Time.Now.TotalSeconds:F0} s {world.Result} {excuses}");
        }
        catch (Exception e)
        {
            Judge(play, world, e, acceptsLimits);
        }

        _excuses.AddRange(world.Excuses);
        _excusedRuns += Math.Sign(world.Excuses.Count);
        await world.EndAsync();
        _counts.Add(world.Counts);
    }

    private void Judge(Play play, NodeWorld world, Exception error, bool acceptsLimits)
    {
        var violation = error as ViolationException;
        var limit = world.Causes.FirstOrDefault(cause => cause.Rules.Contains(violation?.Rule));
        var report = $"{play.Command} at {world.Time.Now.TotalSeconds:F3} s: {violation?.Message ?? error.ToString()}";
        if (limit is not null)
        {
            world.Excuses.Add(limit);
        }

        if (limit is not null && acceptsLimits)
        {
            Console.WriteLine($"LIMIT {report}");
            return;
        }

        Fail(report);
        if (limit is not null)
        {
            Console.WriteLine($"  It is a known limit: {limit}");
        }

        Console.WriteLine($"  To repeat it: dotnet run --project test/Harnesses/Gossip.World -- {play.Command} --log");
    }

    private void Fail(string report)
    {
        _violations++;
        Console.WriteLine($"VIOLATION {report}");
    }
}
