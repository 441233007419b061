using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>The timers of the process that a host has just started. They wait during a pause, and end with the process.</summary>
/// <param name="world">The world of the host.</param>
/// <param name="host">The host.</param>
/// <param name="toWorld">Converts a time of the process to the time of the world.</param>
/// <param name="tick">Runs at the deadlines that <see cref="TickBy"/> is given.</param>
internal sealed class ProcessTimers(Timeline world, EngineHost host, Func<Instant, long> toWorld, Action tick)
{
    private readonly int _life = host.Life;
    private Instant _tickAt = Instant.Never;

    public void After(TimeSpan delay, Action action) => world.After(delay, () => host.Receive(_life, action));

    /// <summary>Repeats an action, from a random time in the first period on.</summary>
    public void Every(TimeSpan period, Action action)
    {
        world.After(world.Random.NextDuration(period), Again);

        void Again()
        {
            if (host.IsUp && host.Life == _life)
            {
                host.Receive(action);
                world.After(period, Again);
            }
        }
    }

    /// <summary>Schedules a tick at a time of the process, unless one is due by then.</summary>
    public void TickBy(Instant deadline)
    {
        if (deadline < _tickAt)
        {
            _tickAt = deadline;
            world.At(toWorld(deadline), () => host.Receive(_life, () => OnTick(deadline)));
        }
    }

    private void OnTick(Instant deadline)
    {
        if (deadline == _tickAt)
        {
            _tickAt = Instant.Never;
        }

        tick();
    }
}
