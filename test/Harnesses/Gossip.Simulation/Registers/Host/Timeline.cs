using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>The virtual time of a world, with its events and its random numbers. Events of the same time run in the order of their scheduling.</summary>
internal abstract class Timeline(ulong seed)
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private long _order;

    public SeededRandom Random { get; } = new(seed);

    public TraceHash Trace { get; } = new();

    public long Now { get; private set; }

    public long Events { get; private set; }

    public void At(long at, Action action) => _events.Enqueue(action, (Math.Max(at, Now), _order++));

    public void After(TimeSpan delay, Action action) => At(Now + delay.Ticks, action);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    /// <summary>Runs the world for a time, or until a condition holds.</summary>
    public bool Run(TimeSpan time, Func<bool>? until = null)
    {
        var end = Now + time.Ticks;
        while (until?.Invoke() != true)
        {
            if (!_events.TryPeek(out _, out var key) || key.At > end)
            {
                Now = end;
                return until is null;
            }

            var action = _events.Dequeue();
            Now = key.At;
            Events++;
            OnEvent();
            action();
        }

        return true;
    }

    /// <summary>Runs before each event.</summary>
    protected virtual void OnEvent()
    {
    }
}
