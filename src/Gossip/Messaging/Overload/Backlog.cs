namespace Gossip.Messaging;

/// <summary>
/// The pace at which a line of waiting messages has moved since it was last empty, and from that, whether a message can end within its timeout. Pure.
/// </summary>
/// <remarks>
/// A pace misleads while a handler warms up or hangs for a moment. So it counts only when the line has moved for a whole timeout, and it is the average over at
/// least that time. A burst that can be handled within its timeout has ended by then.
/// </remarks>
internal struct Backlog
{
    /// <summary>
    /// The work, in timeouts, beyond which a line is overloaded. Twice the capacity leads to two timeouts. A smaller excess often passes by itself, and a quick
    /// refusal would then do harm: a worker that is refused at once runs through all its jobs.
    /// </summary>
    private const double ShareOfOverload = 1.5;

    /// <summary>The share of its timeout that a message may need once the line has refused one. The rest is for calls that take longer than most.</summary>
    private const double ShareInOverload = 2.0 / 3;

    /// <summary>The work that such a line keeps, as a share of the timeout. It is a little more, so that a wavering pace sheds nothing.</summary>
    private const double ShareToKeep = 3.0 / 4;

    /// <summary>An overload has ended when the line refuses fewer messages than this share of those that pass.</summary>
    private const double FewRefusals = 0.25;

    /// <summary>The share of its timeout that a message leaves for its way here, and for the way of its answer.</summary>
    private const double ShareForTravel = 0.02;

    private bool _isMoving;
    private long _movingSince;
    private long _countedSince;
    private double _passed;
    private double _refused;
    private long _longestTimeout;

    /// <summary>The longest timeout of a refused message. A line that is too slow for short timeouts may be fine for longer ones.</summary>
    private long _refusedTimeout;

    /// <summary>Decides whether a message may join the line.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="ahead">The number of messages in the line, and of those that have left it and still run.</param>
    /// <param name="clock">The time.</param>
    public bool Admit(in Arrival arrival, int ahead, BacklogClock clock)
    {
        if (!IsKnownFor(arrival, clock))
        {
            return true;
        }

        var allowed = arrival.Timeout.Ticks * (IsOverloadedFor(arrival) ? ShareInOverload : ShareOfOverload);
        if (TimeFor(ahead, clock.Now) <= allowed)
        {
            return true;
        }

        _refused++;
        _refusedTimeout = Math.Max(_refusedTimeout, arrival.Timeout.Ticks);
        return false;
    }

    /// <summary>Records that a message leaves the line. Returns false if it is to be refused.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="waiting">The number of messages that stay in the line.</param>
    /// <param name="running">The number of messages that have left it, and still run.</param>
    /// <param name="clock">The time.</param>
    public bool Pass(in Arrival arrival, int waiting, int running, BacklogClock clock)
    {
        var now = clock.Now;
        if (arrival.IsExpired(now))
        {
            return false;
        }

        if (IsKnownFor(arrival, clock) && (WouldEndTooLate(arrival, running, now) || IsSurplus(arrival, waiting + running, now)))
        {
            _refused++;
            return false;
        }

        if (!_isMoving)
        {
            _isMoving = true;
            _movingSince = now;
            _countedSince = now;
        }

        _longestTimeout = Math.Max(_longestTimeout, arrival.Timeout.Ticks);
        Forget(now);
        _passed++;
        return true;
    }

    /// <summary>Gets the number of messages that leave the line within a time. It is unlimited until the line has moved for that long.</summary>
    public readonly double CountWithin(TimeSpan time, long now) =>
        !_isMoving || now - _countedSince < time.Ticks ? double.PositiveInfinity : _passed * time.Ticks / (now - _countedSince);

    /// <summary>A best-effort message has no timeout.</summary>
    private readonly bool IsKnownFor(in Arrival arrival, BacklogClock clock) =>
        _isMoving && arrival.Answers is not null && clock.Now - _movingSince >= arrival.Timeout.Ticks * clock.BurstTimeouts;

    private readonly bool IsOverloadedFor(in Arrival arrival) => arrival.Timeout.Ticks <= _refusedTimeout;

    /// <summary>A handler that began each message just before its timeout would finish none in time.</summary>
    /// <remarks>A call takes as long as the line needs to pass as many messages as run (Little's law).</remarks>
    private readonly bool WouldEndTooLate(in Arrival arrival, int running, long now) =>
        now + TimeFor(Math.Max(running, 1), now) + (arrival.Timeout.Ticks * ShareForTravel) > arrival.Deadline;

    /// <summary>An overloaded line still has all that it took for a burst. It sheds its oldest messages, so that newer ones need not be refused.</summary>
    private readonly bool IsSurplus(in Arrival arrival, int others, long now) =>
        IsOverloadedFor(arrival) && TimeFor(others, now) > arrival.Timeout.Ticks * ShareToKeep;

    private readonly double TimeFor(int messages, long now) => (double)messages * (now - _countedSince) / Math.Max(_passed, 1);

    /// <summary>Keeps the average at one to two timeouts, so that it follows a handler that slows down, and an overload that ends.</summary>
    private void Forget(long now)
    {
        var counted = now - _countedSince;
        if (counted <= 2 * _longestTimeout)
        {
            return;
        }

        if (_refused < _passed * FewRefusals)
        {
            _refusedTimeout = 0;
        }

        var kept = (double)_longestTimeout / counted;
        _passed *= kept;
        _refused *= kept;
        _countedSince = now - _longestTimeout;
    }
}

/// <summary>What a <see cref="Backlog"/> needs to know of its node. Guarded by the lock of <see cref="HandlerDispatcher"/>.</summary>
internal sealed class BacklogClock(double burstTimeouts)
{
    /// <inheritdoc cref="FlowLimits.BurstTimeouts"/>
    public double BurstTimeouts => burstTimeouts;

    /// <summary>The time of the latest arrival or sweep. That is exact under a load, and no message pays for reading the clock.</summary>
    public long Now { get; private set; } = long.MinValue;

    public void AdvanceTo(long time) => Now = Math.Max(Now, time);
}
