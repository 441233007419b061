using System.Diagnostics;
using Gossip.Bench.Reports;
using Gossip.Bench.Tables;

namespace Gossip.Bench.Locks;

/// <summary>Measures how often a lock changes hands, how soon a crashed holder loses it, and how soon watches see a change.</summary>
internal static class LockSpeed
{
    private const int Changes = 50;
    private const string Key = "watched";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static async Task MeasureTurnsAsync(ITableSide side, int clients, ResultSet results, CancellationToken cancellationToken)
    {
        var users = await Task.WhenAll(Enumerable.Range(0, clients).Select(number => side.Locks.LockUserAsync(number, cancellationToken)));
        var each = await Compiler.RunAsync("turns at a lock", () => side.CompiledAsync(cancellationToken), measured => Task.WhenAll(
            users.Select(user => Task.Run(() => TakeTurnsAsync(user, measured, cancellationToken), cancellationToken))));
        var all = new Latencies();
        foreach (var own in each)
        {
            all.AddRange(own);
        }

        foreach (var user in users)
        {
            await user.DisposeAsync();
        }

        results.Add(LockMetrics.Turns, clients, side.Side, all.Count / Duration.TotalSeconds);
        results.Add(LockMetrics.TurnMedian, clients, side.Side, all.Median);
        results.Add(LockMetrics.TurnWorst, clients, side.Side, all.Worst);
    }

    public static async Task MeasureAmongHeldAsync(ITableSide side, int held, ResultSet results, CancellationToken cancellationToken)
    {
        await using var user = await side.Locks.LockUserAsync(0, cancellationToken);
        var locks = new IAsyncDisposable[held];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, held, parallel, async (i, token) => locks[i] = await user.AcquireAsync($"held-{i}", token));
        var turns = await Compiler.RunAsync(
            "a lock among held ones", () => side.CompiledAsync(cancellationToken), measured => TakeTurnsAsync(user, measured, cancellationToken));
        results.Add(LockMetrics.AmongHeld, held, side.Side, turns.Median);
        await Parallel.ForAsync(0, held, parallel, (i, _) => locks[i].DisposeAsync());
    }

    public static async Task MeasureTakeoverAsync(ILockSide side, Side name, int leaseSeconds, ResultSet results, CancellationToken cancellationToken)
    {
        var key = $"crash-{leaseSeconds}";
        await using var user = await side.LockUserAsync(0, cancellationToken);
        await side.CrashHolderAsync(key, leaseSeconds, cancellationToken);
        var start = Stopwatch.GetTimestamp();
        await using var taken = await user.AcquireAsync(key, cancellationToken).WaitAsync(Patience, cancellationToken);
        results.Add(LockMetrics.Takeover, leaseSeconds, name, Stopwatch.GetElapsedTime(start).TotalSeconds);
    }

    public static async Task MeasureWatchesAsync(ILockSide side, Side name, int watches, ResultSet results, CancellationToken cancellationToken)
    {
        var (left, done, expected) = (0, new TaskCompletionSource(), "");
        await side.SetAsync(Key, "first", cancellationToken);
        await using var watching = await side.WatchAsync(Key, watches, OnValue, cancellationToken);
        var latencies = new Latencies();
        for (var change = 0; change < Changes; change++)
        {
            (left, done, expected) = (watches, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), $"value {change}");
            var start = Stopwatch.GetTimestamp();
            await side.SetAsync(Key, expected, cancellationToken);
            await done.Task.WaitAsync(Patience, cancellationToken);
            latencies.AddSince(start);
        }

        results.Add(LockMetrics.LastWatch, watches, name, latencies.Median);

        void OnValue(string value)
        {
            if (value == expected && Interlocked.Decrement(ref left) == 0)
            {
                done.SetResult();
            }
        }
    }

    private static async Task<Latencies> TakeTurnsAsync(ILockUser user, Stopwatch measured, CancellationToken cancellationToken)
    {
        var latencies = new Latencies();
        while (measured.Elapsed < Duration)
        {
            var start = Stopwatch.GetTimestamp();
            await (await user.AcquireAsync("busy", cancellationToken)).DisposeAsync();
            if (measured.IsRunning)
            {
                latencies.AddSince(start);
            }
        }

        return latencies;
    }
}
