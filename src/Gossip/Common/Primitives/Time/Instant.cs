using System.Globalization;

namespace Gossip.Primitives;

/// <summary>
/// A point in monotonic time, from <see cref="MonotonicTime"/> or a <see cref="PumpClock"/>. It means something only beside another one of its clock.
/// No sum and no difference overflows: a result beyond the range is the end of the range.
/// </summary>
/// <param name="Ticks">The time since <see cref="Zero"/>, in units of 100 ns. For fields that threads share, and for formats.</param>
internal readonly record struct Instant(long Ticks) : IComparable<Instant>
{
    /// <summary>The arbitrary origin of the clock.</summary>
    public static Instant Zero => default;

    /// <summary>Later than any other time: the deadline of something that is not due. No duration moves it.</summary>
    public static Instant Never => new(long.MaxValue);

    /// <summary>Earlier than any other time: the last time of something that has not happened yet. No duration moves it.</summary>
    public static Instant LongAgo => new(long.MinValue);

    private bool IsFinite => Ticks is not (long.MaxValue or long.MinValue);

    public static Instant operator +(Instant time, TimeSpan duration) => time.IsFinite ? new(Add(time.Ticks, duration.Ticks)) : time;

    public static Instant operator -(Instant time, TimeSpan duration) => time.IsFinite ? new(Subtract(time.Ticks, duration.Ticks)) : time;

    public static TimeSpan operator -(Instant later, Instant earlier) => new(Subtract(later.Ticks, earlier.Ticks));

    public static bool operator <(Instant left, Instant right) => left.Ticks < right.Ticks;

    public static bool operator <=(Instant left, Instant right) => left.Ticks <= right.Ticks;

    public static bool operator >(Instant left, Instant right) => left.Ticks > right.Ticks;

    public static bool operator >=(Instant left, Instant right) => left.Ticks >= right.Ticks;

    public static Instant Min(Instant left, Instant right) => left <= right ? left : right;

    public static Instant Max(Instant left, Instant right) => left >= right ? left : right;

    public int CompareTo(Instant other) => Ticks.CompareTo(other.Ticks);

    public override string ToString() => Ticks switch
    {
        long.MaxValue => "never",
        long.MinValue => "long ago",
        _ => string.Create(CultureInfo.InvariantCulture, $"{(decimal)Ticks / TimeSpan.TicksPerSecond} s"),
    };

    private static long Add(long left, long right)
    {
        var sum = unchecked(left + right);
        var hasOverflowed = ((left ^ sum) & (right ^ sum)) < 0; // both have the same sign, and the sum has the other
        return hasOverflowed ? GetEnd(left) : sum;
    }

    private static long Subtract(long left, long right)
    {
        var difference = unchecked(left - right);
        var hasOverflowed = ((left ^ right) & (left ^ difference)) < 0;
        return hasOverflowed ? GetEnd(left) : difference;
    }

    private static long GetEnd(long side) => side < 0 ? long.MinValue : long.MaxValue;
}
