using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// The period in which a lease is valid, as its holder measures it. It starts when the last confirmed renewal was sent. It ends before the lease can expire on
/// the coordinator, the node that would then grant the holder's locks to other nodes. Immutable.
/// </summary>
/// <param name="SentAt">The time at which the renewal was sent.</param>
/// <param name="Duration">The duration of the lease.</param>
/// <param name="LeaseEpoch">
/// A counter that rises each time the node's lease expires or is closed. A lock is held only while the counter has the value it had when the lock was granted.
/// A later renewal therefore cannot restore a lost lock.
/// </param>
internal sealed record LeaseValidity(Moment SentAt, TimeSpan Duration, int LeaseEpoch = 0)
{
    /// <summary>The fraction of the lease duration that the holder relies on. The rest is a safety margin for clocks that run at different rates.</summary>
    public const double UsableFraction = 0.9;

    /// <summary>The part of the lease duration that the holder relies on.</summary>
    public TimeSpan UsableDuration { get; } = Duration * UsableFraction;

    /// <summary>The end of the period. The period ends earlier if the machine sleeps.</summary>
    public Instant ExpiresAt => SentAt.Time + UsableDuration;

    /// <summary>
    /// Gets the time since the renewal was sent, by the clock that advanced most. The monotonic clock may stop while the machine sleeps, but the boot clock
    /// does not. The wall clock helps where there is no boot clock, and when a hypervisor hides a pause from it. Unlike the wall clock, the boot clock
    /// cannot be set. A custom <see cref="TimeProvider"/> replaces all three.
    /// </summary>
    public TimeSpan GetElapsed(in Moment now)
    {
        var byBootClock = TimeSpan.FromTicks(now.BootTicks - SentAt.BootTicks);
        var byWallClock = TimeSpan.FromTicks(((long)now.WallMicros - (long)SentAt.WallMicros) * TimeSpan.TicksPerMicrosecond);
        return TimeSpan.Max(now.Time - SentAt.Time, TimeSpan.Max(byBootClock, byWallClock));
    }

    public TimeSpan GetRemaining(in Moment now) => UsableDuration - GetElapsed(now);
}
