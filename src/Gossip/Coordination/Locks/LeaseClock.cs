using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Measures elapsed time for a lease with both the monotonic clock and the wall clock. For each interval between two readings, it uses the clock that advanced
/// more. Immutable.
/// </summary>
/// <remarks>
/// The monotonic clock stops while a machine sleeps, and the wall clock can be set back. Using both clocks misses time only if the machine sleeps and the wall
/// clock is set back between the same two readings. Frequent readings make that unlikely.
/// </remarks>
/// <param name="CheckedAt">The time of the last reading.</param>
/// <param name="Ticks">The total elapsed time at the last reading, in ticks.</param>
internal readonly record struct LeaseClock(Moment CheckedAt, long Ticks)
{
    public long Read(in Moment now)
    {
        var monotonic = now.Ticks - CheckedAt.Ticks;
        var wall = now.WallMicros > CheckedAt.WallMicros ? TimeSpan.FromMicroseconds(now.WallMicros - CheckedAt.WallMicros).Ticks : 0;
        return Ticks + Math.Max(monotonic, wall);
    }

    public LeaseClock Advance(in Moment now) => new(now, Read(now));
}
