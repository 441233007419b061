using System.Diagnostics.CodeAnalysis;

namespace Gossip.Primitives;

/// <summary>Reads the time as an <see cref="Instant"/>. The raw timestamps of a <see cref="TimeProvider"/> have another unit on each platform.</summary>
internal static class MonotonicTime
{
    private const long NanosecondsPerSecond = TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick;

    /// <summary>Reads the time. The arithmetic is exact, because a <see cref="double"/> would lose the last digits of a large timestamp.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The one place that reads raw timestamps.")]
    public static Instant GetInstant(this TimeProvider time) => new(time.TimestampFrequency switch
    {
        TimeSpan.TicksPerSecond => time.GetTimestamp(),
        NanosecondsPerSecond => time.GetTimestamp() / TimeSpan.NanosecondsPerTick,
        var frequency => (long)((Int128)time.GetTimestamp() * TimeSpan.TicksPerSecond / frequency),
    });

    /// <summary>Gets the time that has passed since a reading of <see cref="GetInstant"/>.</summary>
    public static TimeSpan Since(this TimeProvider time, Instant earlier) => time.GetInstant() - earlier;

    /// <summary>Gets a number to count ids from. It is above those of an earlier count in this process, which took over 100 ns for each id.</summary>
    public static ulong CreateFirstId(this TimeProvider time) => (ulong)time.GetInstant().Ticks;
}
