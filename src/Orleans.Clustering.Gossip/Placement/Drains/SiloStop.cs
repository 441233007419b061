namespace Orleans.Clustering.Gossip;

/// <summary>One stop of this silo, as its drain sees it.</summary>
/// <param name="beganAt">The timestamp at which the host began to stop. Other hosted services may have used some of the time since.</param>
/// <param name="timeout">The host's <c>ShutdownTimeout</c>.</param>
/// <param name="outOfTime">Fires when that timeout is over.</param>
internal sealed class SiloStop(long beganAt, TimeSpan timeout, CancellationToken outOfTime)
{
    /// <summary>Stands for no limit. A timer accepts it.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromDays(40);

    public CancellationToken OutOfTime => outOfTime;

    public MoveTally Tally { get; } = new();

    /// <summary>The second half of the host's time is for Orleans and the node.</summary>
    public TimeSpan GetDrainTimeLeft()
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return Forever;
        }

        var left = (timeout / 2) - TimeProvider.System.GetElapsedTime(beganAt);
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, Forever.Ticks));
    }
}
