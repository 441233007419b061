using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orleans.Bench.Placement;

/// <summary>A silo's part in a round of <see cref="PlacementCost"/>.</summary>
internal static class FirstCalls
{
    public const int Count = 2000;
    private const int AtOnce = 64;

    /// <summary>A later call is much cheaper than a first one, so a turn makes more of them.</summary>
    private const int LaterCalls = 10 * Count;

    private static readonly ConcurrentQueue<IGrainContext> Active = new();
    private static long _lastKey;

    public static void Note(IGrainContext grain) => Active.Enqueue(grain);

    public static int CallsFor(string? grainClass) => IsActive(grainClass) ? LaterCalls : Count;

    /// <summary>Calls new grains of a class, or the same ones of <see cref="ActiveGrain"/>, and returns the seconds.</summary>
    public static async Task<double> CallAsync(IGrainFactory grains, string grainClass)
    {
        var type = grains.GetGrain<INewGrain>(0, grainClass).GetGrainId().Type;
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, CallsFor(grainClass), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (call, _) =>
        {
            var key = GrainIdKeyExtensions.CreateIntegerKey(IsActive(grainClass) ? call % Count : Interlocked.Increment(ref _lastKey));
            await grains.GetGrain<INewGrain>(GrainId.Create(type, key)).TouchAsync();
        });
        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Deactivates the round's grains on this silo, and returns their number.</summary>
    public static async Task<int> DeactivateAsync()
    {
        List<Task> ends = [];
        while (Active.TryDequeue(out var grain))
        {
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "The round has ended."));
            ends.Add(grain.Deactivated);
        }

        await Task.WhenAll(ends);

        // A collection that falls into only some rounds would hide a difference of 5 %.
        GC.Collect(1);
        return ends.Count;
    }

    private static bool IsActive(string? grainClass) => grainClass == typeof(ActiveGrain).FullName;
}
