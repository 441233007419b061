using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// The time that has passed for a lease, by the monotonic clock and the wall clock. Between two readings, the clock that advanced more counts. Immutable.
/// </summary>
/// <remarks>
/// The monotonic clock stops while a machine sleeps, and the wall clock can be set back. Sleep is missed only if both happen between the same two
/// readings, so the clocks are read often.
/// </remarks>
/// <param name="CheckedAt">The time of the last reading.</param>
/// <param name="Ticks">The time that had passed for the lease by then, in ticks.</param>
internal readonly record struct LeaseClock(Moment CheckedAt, long Ticks)
{
    public long Read(in Moment now)
    {
        var steady = now.Ticks - CheckedAt.Ticks;
        var wall = now.WallMicros > CheckedAt.WallMicros ? TimeSpan.FromMicroseconds(now.WallMicros - CheckedAt.WallMicros).Ticks : 0;
        return Ticks + Math.Max(steady, wall);
    }

    public LeaseClock Advance(in Moment now) => new(now, Read(now));
}
