namespace Gossip.Tables;

/// <summary>Computes the lowest version number of a new table from the current time, for <see cref="TableVersionFloor.Clock"/>.</summary>
/// <remarks>
/// The floor rises by two per second. At one per second, a table's version could overtake the floor when many nodes start together. At four per second, the
/// floor would reach its maximum as early as 2039.
/// </remarks>
internal static class ClockVersionFloor
{
    public const int PerSecond = 2;

    /// <summary>How many version numbers remain available for commits above the highest floor.</summary>
    public const int Headroom = 1 << 28;

    public static readonly DateTimeOffset Origin = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static int At(DateTimeOffset now) =>
        (int)Math.Clamp((now - Origin).Ticks * PerSecond / TimeSpan.TicksPerSecond, 0, int.MaxValue - Headroom);
}
