using System.Diagnostics;
using Gossip.Bench.Clusters;
using Gossip.Bench.Reports;

namespace Gossip.Bench.Tables;

/// <summary>Measures how fast one client swaps a value, and how fast several clients do when they compete.</summary>
internal static class SwapSpeed
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(5);

    public static async Task MeasureAloneAsync(ITableSide side, ResultSet results, CancellationToken cancellationToken)
    {
        var (swaps, cycles) = await RunAloneAsync(side, cancellationToken);
        results.Add(TableMetrics.Swaps, 1, side.Side, 1000 / swaps.Mean);
        results.Add(TableMetrics.SwapMedian, 1, side.Side, swaps.Median);
        results.Add(TableMetrics.SwapTail, 1, side.Side, swaps.P99);
        results.Add(TableMetrics.Cycles, 1, side.Side, 1000 / cycles.Mean);
    }

    /// <summary>Runs one client, with one swap after the other.</summary>
    /// <returns>The times of the swaps alone, and the times together with the reads that they need.</returns>
    public static Task<(Latencies Swaps, Latencies Cycles)> RunAloneAsync(ITableSide side, CancellationToken cancellationToken) =>
        Compiler.RunAsync("swaps", () => side.CompiledAsync(cancellationToken), measured => SwapAsync(side.Swapper(0), measured, cancellationToken));

    private static async Task<(Latencies Swaps, Latencies Cycles)> SwapAsync(ISwapper swapper, Stopwatch measured, CancellationToken cancellationToken)
    {
        var (swaps, cycles) = (new Latencies(), new Latencies());
        while (measured.Elapsed < Duration)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var start = Stopwatch.GetTimestamp();
            await swapper.PrepareAsync();
            var swap = Stopwatch.GetTimestamp();
            var done = await swapper.TrySwapAsync();
            if (done && measured.IsRunning)
            {
                swaps.AddSince(swap);
                cycles.AddSince(start);
            }
        }

        return swaps.Count > 0 ? (swaps, cycles) : throw new MeasurementException("no swap was done");
    }

    public static async Task MeasureContendedAsync(ITableSide side, int contenders, ResultSet results, CancellationToken cancellationToken)
    {
        var each = await Compiler.RunAsync("competing swaps", () => side.CompiledAsync(cancellationToken), measured => Task.WhenAll(
            Enumerable.Range(0, contenders).Select(i => Task.Run(() => ContendAsync(side.Swapper(i), measured, cancellationToken), cancellationToken))));
        var all = new Latencies();
        foreach (var own in each)
        {
            all.AddRange(own);
        }

        results.Add(TableMetrics.Wins, contenders, side.Side, all.Count / Duration.TotalSeconds);
        results.Add(TableMetrics.WinMedian, contenders, side.Side, all.Median);
        results.Add(TableMetrics.WinTail, contenders, side.Side, all.P99);
        results.Add(TableMetrics.WinWorst, contenders, side.Side, all.Worst);
    }

    /// <summary>
    /// Swaps without a pause. A swap without success at the end counts with its time so far, because a client that never wins must not be
    /// left out.
    /// </summary>
    private static async Task<Latencies> ContendAsync(ISwapper swapper, Stopwatch measured, CancellationToken cancellationToken)
    {
        var latencies = new Latencies();
        while (measured.Elapsed < Duration)
        {
            var start = Stopwatch.GetTimestamp();
            var done = false;
            while (!done && measured.Elapsed < Duration)
            {
                cancellationToken.ThrowIfCancellationRequested();
                await swapper.PrepareAsync();
                done = await swapper.TrySwapAsync();
            }

            if (measured.IsRunning)
            {
                latencies.AddSince(start);
            }
        }

        return latencies;
    }
}
