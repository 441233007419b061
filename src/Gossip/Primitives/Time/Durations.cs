namespace Gossip.Primitives;

/// <summary>Gives <see cref="TimeSpan"/> the comparisons that <see cref="Math"/> has for numbers.</summary>
internal static class Durations
{
    extension(TimeSpan)
    {
        public static TimeSpan Min(TimeSpan left, TimeSpan right) => left <= right ? left : right;

        public static TimeSpan Max(TimeSpan left, TimeSpan right) => left >= right ? left : right;

        public static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) => new(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));
    }
}
