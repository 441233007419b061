namespace Gossip.Primitives;

/// <summary>
/// Measures the time since its start, by a node's clock. It shows no <see cref="Instant"/>, so nothing of it can be mistaken for the time of a
/// <see cref="PumpClock"/>.
/// </summary>
internal readonly struct ValueStopwatch
{
    private readonly TimeProvider _time;
    private readonly Instant _startedAt;

    private ValueStopwatch(TimeProvider time)
    {
        _time = time;
        _startedAt = time.GetInstant();
    }

    public TimeSpan Elapsed => _time.Since(_startedAt);

    public static ValueStopwatch StartNew(TimeProvider time) => new(time);
}
