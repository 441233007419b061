namespace Gossip.Messaging;

internal static class TimerExtensions
{
    /// <summary>Sets a timer to fire once. Timers count whole milliseconds. Without rounding up they would fire just too early, and spin.</summary>
    public static void FireAfter(this ITimer timer, TimeSpan wait) =>
        timer.Change(wait > TimeSpan.Zero ? TimeSpan.FromMilliseconds(Math.Ceiling(wait.TotalMilliseconds)) : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
}
