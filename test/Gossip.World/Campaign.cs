using System.Diagnostics;

namespace Gossip.World;

/// <summary>One run in a world of its own.</summary>
/// <param name="Command">The arguments that repeat it.</param>
/// <param name="Seed">The seed of the world.</param>
/// <param name="RunAsync">Runs it. Any exception is a violation.</param>
internal sealed record Play(string Command, ulong Seed, Func<NodeWorld, Task> RunAsync);

/// <summary>Runs worlds one after the other, and reports on them.</summary>
internal sealed class Campaign(bool showsLog)
{
    /// <param name="plays">The runs.</param>
    /// <param name="check">Judges the number of runs and their counts, and returns a violation or null.</param>
    public async Task<int> PlayAsync(IEnumerable<Play> plays, Func<int, HappeningCounts, string?>? check = null)
    {
        var (begun, counts, runs, failed) = (Stopwatch.GetTimestamp(), new HappeningCounts(), 0, 0);
        List<string> excused = [];
        foreach (var play in plays)
        {
            var world = new NodeWorld(play.Seed, showsLog ? Console.Out : null);
            try
            {
                await world.PlayAsync(play.RunAsync);
                var excuse = string.Join(", and ", world.Excuses);
                excused.AddRange(excuse.Length > 0 ? [excuse] : []);
                Console.WriteLine($"{play.Command}: {world.Trace.Value:x16}, {world.Events} events, {world.Time.Now.TotalSeconds:F0} s {world.Result} {excuse}");
            }
            catch (Exception e)
            {
                failed++;
                Console.WriteLine($"VIOLATION {play.Command} at {world.Time.Now.TotalSeconds:F3} s: {(e is ViolationException ? e.Message : e)}");
                Console.WriteLine($"  To repeat it: dotnet run --project test/Gossip.World -- {play.Command} --log");
            }

            await world.EndAsync();
            counts.Add(world.Counts);
            runs++;
        }

        if (check?.Invoke(runs, counts) is { } violation)
        {
            failed++;
            Console.WriteLine($"VIOLATION {violation}");
        }

        foreach (var (excuse, count) in excused.CountBy(static excuse => excuse, StringComparer.Ordinal))
        {
            Console.WriteLine($"{count} excused: {excuse}");
        }

        Console.WriteLine($"{runs} runs, {excused.Count} excused, {failed} violations in {Stopwatch.GetElapsedTime(begun).TotalSeconds:F1} s: {counts}");
        return failed > 0 ? 1 : 0;
    }
}
