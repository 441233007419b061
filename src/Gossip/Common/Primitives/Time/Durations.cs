namespace Gossip.Primitives;

/// <summary>Gives <see cref="TimeSpan"/> the arithmetic of whole numbers.</summary>
internal static class Durations
{
    extension(TimeSpan)
    {
        public static TimeSpan Min(TimeSpan left, TimeSpan right) => left <= right ? left : right;

        public static TimeSpan Max(TimeSpan left, TimeSpan right) => left >= right ? left : right;

        public static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) => new(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));
    }

    /// <summary>Divides as whole numbers do. The operator rounds to the nearest tick, so its parts can add up to more than the whole.</summary>
    public static TimeSpan DividedBy(this TimeSpan duration, long parts) => new(duration.Ticks / parts);
}
