namespace Gossip.Primitives;

/// <summary>
/// The current time, as passed to each call into a protocol state machine. Timers use <see cref="Time"/>, which never goes back. <see cref="WallMicros"/>
/// may differ between nodes, and is used only for timestamps that nodes compare with each other.
/// </summary>
/// <param name="Time">The monotonic time.</param>
/// <param name="WallMicros">The wall time in microseconds since 2025-01-01T00:00Z, the epoch of <see cref="HybridTimestamp"/>.</param>
/// <param name="BootTicks">The reading of the <see cref="BootClock"/>, which also counts sleep. Only leases use it; elsewhere it is 0.</param>
internal readonly record struct Moment(Instant Time, ulong WallMicros, long BootTicks = 0)
{
    public DateTimeOffset WallTime => HybridTimestamp.Epoch.AddMicroseconds(WallMicros);
}
