using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Gives a <see cref="LaneEngine"/> a lock, the time and a timer, and performs the work that it asks for. Thread-safe.</summary>
internal sealed class LaneDriver
{
    /// <summary>The time for which the wall clock is derived from the monotonic clock, so that a message needs only one clock reading.</summary>
    private static readonly TimeSpan WallClockInterval = TimeSpan.FromMilliseconds(1);

    private readonly LaneTable _table;
    private readonly ITimer _timer;
    private Instant _timerDueAt = Instant.Never;
    private (Instant ValidUntil, long Offset) _wallClock = (Instant.LongAgo, 0);
    private bool _isStarved; // queued in the LaneTable, because a call is waiting for a MaxPending slot

    public LaneDriver(LaneTable table, NodeInstance target)
    {
        _table = table;
        Engine = new LaneEngine(table.Context, target);
        Route = new LaneRoute(table, target);
        Paths = new RelayPathProber(table, target, this);
        Writer = new LaneWriter(table, target, this);
        _timer = table.CreateTimer(static driver => ((LaneDriver)driver!).OnTimer(), this);
    }

    /// <summary>Guards the engine. It is never held while calling the transport, a handler or a continuation.</summary>
    public Lock Gate { get; } = new();

    public LaneEngine Engine { get; }

    public LaneRoute Route { get; }

    public RelayPathProber Paths { get; }

    public LaneWriter Writer { get; }

    /// <summary>The latest time that the engine was told.</summary>
    public Instant Now { get; private set; } = Instant.LongAgo;

    public Turn BeginTurn() => new(this);

    public T Read<T>(Func<LaneEngine, T> read)
    {
        lock (Gate)
        {
            return read(Engine);
        }
    }

    /// <inheritdoc cref="LaneEngine.StartWaiting"/>
    public void StartWaiting()
    {
        using var turn = BeginTurn();
        _isStarved = false;
        Engine.StartWaiting(ReadTime());
    }

    /// <inheritdoc cref="LaneEngine.Close"/>
    public void Close(in Answer reason)
    {
        using var turn = BeginTurn();
        Engine.Close(reason);
        _timer.Dispose();
    }

    /// <summary>Performs the work that the engine asked for. Called after the lock is released.</summary>
    public void Apply(in LaneEffects effects)
    {
        if (effects.Ended is { } ended)
        {
            foreach (var (call, answer) in ended)
            {
                call.End(answer);
            }
        }

        Writer.Request(effects.Transmit);
        if (effects.MustProbe)
        {
            Paths.OnStalled();
        }

        if (effects.FreedSlots > 0 || effects.IsStarved)
        {
            _table.ReleaseSlots(effects.FreedSlots);
        }
    }

    private void OnTimer()
    {
        using var turn = BeginTurn();
        _timerDueAt = Instant.Never;
        if (Engine.OnTimer(ReadTime()))
        {
            Route.SwitchTo(null);
        }
    }

    // The members below are called with the lock held.

    public LaneTime ReadTime() => TimeAt(_table.Now);

    public LaneTime TimeAt(Instant reading)
    {
        var now = Now = Instant.Max(Now, reading); // the timer may have run since a reading from outside the lock
        if (now >= _wallClock.ValidUntil)
        {
            _wallClock = (now + WallClockInterval, _table.Host.TimeProvider.GetUtcNow().UtcTicks - now.Ticks);
        }

        return new LaneTime(now, now.Ticks + _wallClock.Offset);
    }

    public void SetTimer()
    {
        if (Engine.Outbox.WakeAt < _timerDueAt)
        {
            _timerDueAt = Engine.Outbox.WakeAt;
            _timer.FireAfter(_timerDueAt - _table.Now);
        }
    }

    public LaneEffects TakeEffects()
    {
        var effects = Engine.Outbox.TakeEffects();
        if (effects.Transmit != LaneUrgency.None)
        {
            _table.BackgroundWork.Begin();
        }

        if (effects.IsStarved && !_isStarved)
        {
            _isStarved = true;
            _table.AddStarved(this);
        }

        SetTimer();
        return effects;
    }

    /// <summary>Holds the lock for one input to the engine. Disposing of it releases the lock, and then performs the work that the engine asked for.</summary>
    internal ref struct Turn(LaneDriver driver)
    {
        private readonly LaneDriver _driver = driver;
        private Lock.Scope _scope = driver.Gate.EnterScope();

        public void Dispose()
        {
            LaneEffects effects;
            try
            {
                effects = _driver.TakeEffects();
            }
            finally
            {
                _scope.Dispose();
            }

            _driver.Apply(effects);
        }
    }
}
