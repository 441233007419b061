using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace Gossip.Simulation.Coordination;

/// <summary>Runs many seeds as a command: first seed, number of seeds, and a bug to inject.</summary>
internal static class CoordinationCommand
{
    /// <summary>Runs histories of the store.</summary>
    public static int RunStore(ReadOnlySpan<string> arguments)
    {
        var first = int.Parse(arguments[0], CultureInfo.InvariantCulture);
        var count = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        var createBug = arguments.Length > 2 ? CoordinationBug.All[arguments[2]] : null;
        var violations = 0;
        var hash = 0UL;
        Parallel.For(first, first + count, seed =>
        {
            var history = StoreRun.Play(CoordinationRun.Draw((ulong)seed), out var violation, createBug?.Invoke());
            var trace = new TraceHash();
            trace.Add(
                Encoding.UTF8.GetBytes(string.Join('\n', history.Select(static call => (call.Begun, call.Ended, call.Result?.Version, call.Seen?.Version)))));
            Interlocked.Add(ref hash, trace.Value);
            if (violation is not null)
            {
                Interlocked.Increment(ref violations);
                Console.WriteLine($"VIOLATION store seed {seed}: {violation.Message}");
            }
        });
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{count} seeds, {violations} violations, hash {hash:x16}"));
        return violations > 0 ? 1 : 0;
    }

    public static int Run(ReadOnlySpan<string> arguments)
    {
        var first = int.Parse(arguments[0], CultureInfo.InvariantCulture);
        var count = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        var createBug = arguments.Length > 2 ? CoordinationBug.All[arguments[2]] : null;
        var runs = new ConcurrentBag<CoordinationResultOfSeed>();
        Parallel.For(first, first + count, seed => runs.Add(CoordinationRun.Play(CoordinationRun.Draw((ulong)seed), createBug?.Invoke())));
        foreach (var run in runs.Where(run => run.Violation is not null).OrderBy(run => run.Seed))
        {
            Console.WriteLine($"VIOLATION locks seed {run.Seed}: {run.Violation!.Message}");
        }

        var violations = runs.Count(run => run.Violation is not null);
        var hash = runs.Aggregate(0UL, static (sum, run) => sum + run.Hash);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{runs.Count} seeds, {violations} violations, {runs.Sum(run => run.Grants)} grants, {runs.Sum(run => run.Losses)} losses, "
            + $"{runs.Sum(run => run.Events)} events, hash {hash:x16}"));
        return violations > 0 ? 1 : 0;
    }
}
