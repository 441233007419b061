namespace Gossip.Messaging;

internal static class TimerExtensions
{
    /// <summary>
    /// Sets a timer to fire once. The delay is rounded up, because timers truncate it to whole milliseconds. Without rounding, the timer could fire slightly
    /// early, and its owner would set it again and again until the due time.
    /// </summary>
    public static void FireAfter(this ITimer timer, TimeSpan delay) =>
        timer.Change(delay > TimeSpan.Zero ? TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds)) : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
}
