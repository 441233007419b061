using System.Diagnostics;

namespace Orleans.Bench.Placement;

/// <summary>The time of one call, and its error or null.</summary>
internal sealed record CallResult(TimeSpan Time, Exception? Error);

/// <summary>Calls all grains in turn at a fixed rate, whether or not earlier calls have ended. It repeats no call.</summary>
internal sealed class SteadyCalls(IGrainFactory grains, Type grainClass)
{
    public const int Grains = 10_000;
    private const int CallsPerSecond = 2000;
    private const int WritesAtOnce = 64;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    /// <summary>The time in which each grain gets a call.</summary>
    public static TimeSpan Sweep => TimeSpan.FromSeconds((double)Grains / CallsPerSecond) + Tick;

    public Task WriteAllAsync(CancellationToken cancellationToken) => Parallel.ForAsync(
        0,
        Grains,
        new ParallelOptions { MaxDegreeOfParallelism = WritesAtOnce, CancellationToken = cancellationToken },
        async (key, _) => await GetGrain(key).SetAsync(key + 1));

    /// <summary>Calls until a task has ended, and then waits for the open calls.</summary>
    public async Task<CallResult[]> CallDuringAsync(Task work)
    {
        List<Task<CallResult>> calls = [];
        var clock = Stopwatch.StartNew();
        while (!work.IsCompleted)
        {
            await Task.Delay(Tick);
            var due = clock.Elapsed.TotalSeconds * CallsPerSecond;
            while (calls.Count < due)
            {
                calls.Add(CallAsync(calls.Count % Grains));
            }
        }

        return await Task.WhenAll(calls);
    }

    private IStoredGrain GetGrain(int key) => grains.GetGrain<IStoredGrain>(key, grainClass.FullName);

    private async Task<CallResult> CallAsync(int key)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            var number = await GetGrain(key).GetAsync();
            var error = number == key + 1 ? null : new InvalidDataException($"The grain {key} has lost its state.");
            return new CallResult(Stopwatch.GetElapsedTime(began), error);
        }
        catch (Exception e)
        {
            return new CallResult(Stopwatch.GetElapsedTime(began), e);
        }
    }
}
