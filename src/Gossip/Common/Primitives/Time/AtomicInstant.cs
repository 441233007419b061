namespace Gossip.Primitives;

/// <summary>An <see cref="Instant"/> that threads read and write without a lock. It must stay in a field that is not <c>readonly</c>.</summary>
internal struct AtomicInstant(Instant initial)
{
    private long _ticks = initial.Ticks;

    public Instant Value
    {
        get => new(Volatile.Read(ref _ticks));
        set => Volatile.Write(ref _ticks, value.Ticks);
    }

    /// <summary>Sets the time, and returns the former one, in one atomic step.</summary>
    public Instant Exchange(Instant value) => new(Interlocked.Exchange(ref _ticks, value.Ticks));
}
