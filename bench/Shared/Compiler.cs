using System.Diagnostics;
using System.Runtime;

namespace Benchmarks;

/// <summary>Ends a warm-up when the just-in-time compiler is idle. No fixed time fits, because the compiler competes with the work for the cores.</summary>
internal static class Compiler
{
    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    private const double IdleShare = 0.02;

    /// <summary>The runtime pauses between its tiers, so one idle step proves nothing.</summary>
    private const int IdleSteps = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The time that this process has spent compiling.</summary>
    public static double Seconds => JitInfo.GetCompilationTime().TotalSeconds;

    /// <summary>
    /// Repeats <paramref name="step"/> until <paramref name="readSeconds"/>, the sum of <see cref="Seconds"/> of all processes, hardly rises.
    /// </summary>
    public static async Task WarmUpAsync(string what, Func<Task<double>> readSeconds, Func<Task> step)
    {
        var (compiled, clock) = (await readSeconds(), Stopwatch.StartNew());
        for (var idle = 0; idle < IdleSteps;)
        {
            var (before, began) = (compiled, clock.Elapsed);
            if (began > Limit)
            {
                await Console.Error.WriteLineAsync($"Warning: {what}: still compiling after {Limit.TotalSeconds} s. Measure again on a quiet machine.");
                return;
            }

            await step();
            compiled = await readSeconds();
            idle = compiled - before < IdleShare * (clock.Elapsed - began).TotalSeconds ? idle + 1 : 0;
        }
    }

    /// <summary>Runs <paramref name="work"/> with a clock that starts when the warm-up is over.</summary>
    public static async Task<T> RunAsync<T>(string what, Func<Task<double>> readSeconds, Func<Stopwatch, Task<T>> work)
    {
        var measured = new Stopwatch();
        var working = Task.Run(() => work(measured));
        try
        {
            await WarmUpAsync(what, readSeconds, static () => Task.Delay(Step));
        }
        finally
        {
            measured.Start(); // the work would never end otherwise
        }

        return await working;
    }
}
