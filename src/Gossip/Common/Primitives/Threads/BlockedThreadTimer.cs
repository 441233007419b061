namespace Gossip.Primitives;

/// <summary>
/// Chooses when a timer frees the work behind a thread that may block. Nearly each burst sets such timers, and each firing wakes two threads, although
/// almost nothing blocks. So they all fire at the same few moments.
/// </summary>
internal static class BlockedThreadTimer
{
    /// <summary>With <see cref="LeastWait"/> and a timer that is 4 ms late, the delay stays below 16 ms.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(10);

    /// <summary>A quick burst has moved on by then.</summary>
    private static readonly TimeSpan LeastWait = TimeSpan.FromMilliseconds(1);

    public static TimeSpan DelayAt(Instant now) => LeastWait + Period - TimeSpan.FromTicks((now + LeastWait).Ticks % Period.Ticks);
}
