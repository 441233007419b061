namespace Gossip.Primitives;

/// <summary>
/// Provides the two times that a node's processing loop (its pump) uses: the monotonic time since this clock was created, and a wall time that never goes back.
/// </summary>
/// <remarks>
/// Its origin is not that of <see cref="MonotonicTime"/>. So a module with a pump measures any other time with a <see cref="ValueStopwatch"/>, and the
/// other modules never get a pump's time. A test enforces both.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="countsSleep">Whether to read the <see cref="BootClock"/> too. A clock other than the system's remains the only source of time.</param>
internal sealed class PumpClock(TimeProvider time, bool countsSleep = false)
{
    private readonly ValueStopwatch _age = ValueStopwatch.StartNew(time);
    private ulong _latestWall;

    public Moment Now => new(Time, WallMicros(), countsSleep && GuardedTimeProvider.IsSystem(time) ? BootClock.Ticks : 0);

    public Instant Time => Instant.Zero + _age.Elapsed;

    /// <summary>Converts a value of <see cref="Time"/> to wall time.</summary>
    public DateTimeOffset ToWallTime(Instant instant) => time.GetUtcNow() - (Time - instant);

    private ulong WallMicros()
    {
        var now = HybridTimestamp.ToMicros(time.GetUtcNow());
        var latest = Volatile.Read(ref _latestWall);
        return now > latest && Interlocked.CompareExchange(ref _latestWall, now, latest) == latest ? now : Math.Max(now, Volatile.Read(ref _latestWall));
    }
}
