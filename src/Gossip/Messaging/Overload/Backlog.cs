namespace Gossip.Messaging;

/// <summary>
/// The pace at which a line of waiting messages has moved since it was last empty, and from that, whether a message can end within its timeout. Pure.
/// </summary>
/// <remarks>
/// A pace misleads while a handler warms up or hangs for a moment. So it counts only from the first message that left the line, and only after a share of the
/// judged message's timeout. Until then the messages are a burst, and all of them wait.
/// </remarks>
internal struct Backlog
{
    /// <summary>The pace is an average over this time, or at least half of it, so that it follows a handler that slows down.</summary>
    private const long MemoryTicks = 30 * TimeSpan.TicksPerSecond;

    /// <summary>The share of its timeout that a message may need once the line has refused one. The rest is for calls that take longer than most.</summary>
    private const double ShareInOverload = 2.0 / 3;

    private State _state;
    private long _movingSince;
    private long _countedSince;
    private double _passed;

    private enum State : byte
    {
        /// <summary>No message has left the line yet.</summary>
        Standing,

        Moving,

        /// <summary>The line has refused a message.</summary>
        Overloaded,
    }

    /// <summary>Decides whether a message may join the line. A refusal marks the line as overloaded.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="ahead">The number of messages in the line, and of those that have left it and still run.</param>
    /// <param name="clock">The time.</param>
    public bool Admit(in Arrival arrival, int ahead, BacklogClock clock)
    {
        if (!IsKnownFor(arrival, clock))
        {
            return true;
        }

        var allowed = arrival.Timeout.Ticks * (_state == State.Overloaded ? ShareInOverload : 1);
        if (TimeFor(ahead, clock.Now) <= allowed)
        {
            return true;
        }

        _state = State.Overloaded;
        return false;
    }

    /// <summary>Records that a message leaves the line. Returns false if it is too late to begin it.</summary>
    /// <remarks>
    /// An overloaded line still has the messages that it took for a burst. A handler that began them just before their timeouts would be busy, and finish none
    /// in time. By Little's law, a call runs for as long as the line takes to pass as many messages as run at once.
    /// </remarks>
    public bool Pass(in Arrival arrival, int running, BacklogClock clock)
    {
        var now = clock.Now;
        var isJudged = _state == State.Overloaded && IsKnownFor(arrival, clock);
        if (arrival.IsExpired(now) || (isJudged && TimeFor(running, now) > (arrival.Deadline - now) * ShareInOverload))
        {
            return false;
        }

        if (_state == State.Standing)
        {
            _state = State.Moving;
            _movingSince = now;
            _countedSince = now;
        }

        Forget(now);
        _passed++;
        return true;
    }

    /// <summary>Gets the number of messages that leave the line within a time. It is unlimited until the line has moved for that long.</summary>
    public readonly double CountWithin(TimeSpan time, long now) =>
        _state == State.Standing || now - _countedSince < time.Ticks ? double.PositiveInfinity : _passed * time.Ticks / (now - _countedSince);

    /// <summary>A best-effort message has no timeout.</summary>
    private readonly bool IsKnownFor(in Arrival arrival, BacklogClock clock) =>
        _state != State.Standing && arrival.Answers is not null && clock.Now - _movingSince >= arrival.Timeout.Ticks * clock.BurstShare;

    private readonly double TimeFor(int messages, long now) => (double)messages * (now - _countedSince) / Math.Max(_passed, 1);

    private void Forget(long now)
    {
        var counted = now - _countedSince;
        if (counted > MemoryTicks)
        {
            _passed *= MemoryTicks / 2.0 / counted;
            _countedSince = now - (MemoryTicks / 2);
        }
    }
}

/// <summary>What a <see cref="Backlog"/> needs to know of its node. Guarded by the lock of <see cref="HandlerDispatcher"/>.</summary>
/// <param name="burstShare">See <see cref="FlowLimits.BurstShare"/>.</param>
internal sealed class BacklogClock(double burstShare)
{
    public double BurstShare => burstShare;

    /// <summary>The time of the latest arrival or sweep. That is exact under a load, and no message pays for reading the clock.</summary>
    public long Now { get; private set; } = long.MinValue;

    public void AdvanceTo(long time) => Now = Math.Max(Now, time);
}
