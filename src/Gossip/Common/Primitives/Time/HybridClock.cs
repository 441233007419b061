namespace Gossip.Primitives;

/// <summary>
/// A hybrid logical clock (Kulkarni et al. 2014). A stamp is the 64-bit value of a <see cref="HybridTimestamp"/>: microseconds followed by a 10-bit
/// counter. The caller passes in the wall time, so the clock is deterministic. Thread-safe.
/// </summary>
/// <param name="maxDriftMicros">The maximum drift: how far stamps may run ahead of the wall clock, in microseconds.</param>
internal sealed class HybridClock(ulong maxDriftMicros = HybridClock.DefaultMaxDriftMicros)
{
    /// <summary>
    /// One minute. This tolerates badly synchronised hosts, which differ by seconds. It still keeps a host with a plainly wrong clock from pushing other
    /// hosts' stamps far into the future.
    /// </summary>
    public const ulong DefaultMaxDriftMicros = 60_000_000;

    private ulong _last;

    /// <summary>The highest stamp that was created or observed, initially 0.</summary>
    public ulong Last => Volatile.Read(ref _last);

    /// <summary>
    /// Creates the next stamp: the wall time if it is newer than all earlier stamps, else the last stamp plus one. When the counter overflows, the
    /// stamp moves to the next microsecond.
    /// </summary>
    /// <returns>
    /// False if the counter would overflow into a microsecond that is further ahead of the wall clock than the maximum drift. The caller then has to wait.
    /// Only an overflow fails: after the wall clock was set back, the rest of the current microsecond's 1024 counter values can still be used.
    /// </returns>
    public bool TryNext(ulong wallMicros, out ulong stamp)
    {
        var wall = Math.Min(wallMicros, HybridTimestamp.MaxMicros) << HybridTimestamp.CounterBits;
        var limit = Limit(wallMicros);
        var last = Last;
        while (true)
        {
            stamp = Math.Max(wall, unchecked(last + 1));
            var counterOverflowed = (stamp & HybridTimestamp.CounterMask) == 0;
            if (stamp <= last || (counterOverflowed && stamp >> HybridTimestamp.CounterBits > limit))
            {
                stamp = 0;
                return false;
            }

            var seen = Interlocked.CompareExchange(ref _last, stamp, last);
            if (seen == last)
            {
                return true;
            }

            last = seen;
        }
    }

    /// <summary>Observes a received stamp, so that this clock's next stamp is higher.</summary>
    /// <returns>False if the stamp is ahead of the wall clock by more than the maximum drift. The clock is then unchanged.</returns>
    public bool TryObserve(ulong remoteStamp, ulong wallMicros)
    {
        if (remoteStamp >> HybridTimestamp.CounterBits > Limit(wallMicros))
        {
            return false;
        }

        var last = Last;
        while (remoteStamp > last)
        {
            var seen = Interlocked.CompareExchange(ref _last, remoteStamp, last);
            if (seen == last)
            {
                break;
            }

            last = seen;
        }

        return true;
    }

    private ulong Limit(ulong wallMicros) =>
        wallMicros >= HybridTimestamp.MaxMicros || maxDriftMicros >= HybridTimestamp.MaxMicros - wallMicros
            ? HybridTimestamp.MaxMicros
            : wallMicros + maxDriftMicros;
}
