using System.Globalization;

namespace Gossip;

/// <summary>
/// A timestamp of a hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014). It follows the wall time while the nodes' clocks agree, and
/// preserves causal order even if they do not. Later changes by the same node always have higher timestamps.
/// </summary>
/// <remarks>
/// A timestamp has 64 bits. The upper 54 bits count microseconds since 2025-01-01T00:00Z, which suffices until the year 2595. The lower 10 bits order
/// events within one microsecond. Comparing the bits compares the times.
/// </remarks>
public readonly record struct HybridTimestamp : IComparable<HybridTimestamp>
{
    internal const int CounterBits = 10;
    internal const ulong CounterMask = (1UL << CounterBits) - 1;

    /// <summary>The highest microsecond that a timestamp can hold.</summary>
    internal const ulong MaxMicros = ulong.MaxValue >> CounterBits;

    // A recent epoch leaves more of the 54 bits for the future.
    internal static readonly DateTimeOffset Epoch = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    internal HybridTimestamp(ulong value) => Value = value;

    /// <summary>The wall time part, in UTC, to the microsecond.</summary>
    public DateTimeOffset Time => Epoch.AddTicks((long)(Value >> CounterBits) * TimeSpan.TicksPerMicrosecond);

    /// <summary>The logical part, from 0 to 1023. It orders events within one microsecond.</summary>
    public int Counter => (int)(Value & CounterMask);

    /// <summary>The 64 bits as they are on the wire.</summary>
    internal ulong Value { get; }

    /// <inheritdoc/>
    public int CompareTo(HybridTimestamp other) => Value.CompareTo(other.Value);

    /// <summary>Formats the time as RFC 3339 with the counter.</summary>
    /// <returns>For example <c>2025-06-01T12:00:00.000250Z+3</c>.</returns>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'}+{Counter}");

    /// <summary>Whether <paramref name="left"/> is earlier.</summary>
    public static bool operator <(HybridTimestamp left, HybridTimestamp right) => left.Value < right.Value;

    /// <summary>Whether <paramref name="left"/> is later.</summary>
    public static bool operator >(HybridTimestamp left, HybridTimestamp right) => left.Value > right.Value;

    /// <summary>Whether <paramref name="left"/> is earlier or the same.</summary>
    public static bool operator <=(HybridTimestamp left, HybridTimestamp right) => left.Value <= right.Value;

    /// <summary>Whether <paramref name="left"/> is later or the same.</summary>
    public static bool operator >=(HybridTimestamp left, HybridTimestamp right) => left.Value >= right.Value;

    /// <summary>Converts a wall time to microseconds since the start of 2025. Earlier times give 0.</summary>
    internal static ulong ToMicros(DateTimeOffset time) =>
        (ulong)Math.Max(0, (time - Epoch).Ticks / TimeSpan.TicksPerMicrosecond);
}
