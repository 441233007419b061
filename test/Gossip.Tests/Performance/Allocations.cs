namespace Gossip.Tests.Performance;

/// <summary>Counts what a thread, or the whole process, allocates.</summary>
internal static class Allocations
{
    private const int Times = 3;

    /// <summary>The lowest result of several runs. Growing lists and the runtime allocate in some of them, but a packet in each.</summary>
    public static long LeastOf(Action run) => LeastOf(run, GC.GetAllocatedBytesForCurrentThread, Times, enough: -1);

    /// <summary>As <see cref="LeastOf(Action)"/>, for all threads together: only for tests that are <see cref="MeasuredAlone"/>.</summary>
    /// <remarks>
    /// Each thread keeps the first buffer that it returns to the array pool, which then allocates another. The scheduler decides in which run a thread of
    /// the pool first takes part, so there is one more run for each of them. The runs end once the result is at most <paramref name="enough"/>.
    /// </remarks>
    public static long LeastOfProcess(Action run, long enough) =>
        LeastOf(run, static () => GC.GetTotalAllocatedBytes(precise: true), Times + ThreadPool.ThreadCount, enough);

    private static long LeastOf(Action run, Func<long> allocated, int times, long enough)
    {
        var least = long.MaxValue;
        for (var i = 0; i < times && least > enough; i++)
        {
            var before = allocated();
            run();
            least = Math.Min(least, allocated() - before);
        }

        return least;
    }
}
