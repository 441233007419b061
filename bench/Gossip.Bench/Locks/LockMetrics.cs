using Gossip.Bench.Reports;

namespace Gossip.Bench.Locks;

/// <summary>The metrics of locks and watches. The size is the number of clients, held locks, watches, or seconds of the lease.</summary>
internal static class LockMetrics
{
    private const double TwiceAsFast = 0.5;

    public static Metric Turns { get; } = new(20, "lock: acquired and released", "1/s") { GoalOfPeer = 1 / TwiceAsFast, MoreIsBetter = true };

    public static Metric TurnMedian { get; } = new(20, "lock: acquired and released, p50", "ms") { GoalOfPeer = TwiceAsFast };

    public static Metric TurnWorst { get; } = new(20, "lock: acquired and released, longest", "ms");

    public static Metric AmongHeld { get; } = new(20, "lock: acquired and released while the client holds others, p50", "ms");

    public static Metric Takeover { get; } = new(21, "holder killed: until another node has the lock", "s");

    public static Metric LastWatch { get; } = new(22, "watches: until the last one sees a change, p50", "ms") { GoalOfPeer = TwiceAsFast };
}
