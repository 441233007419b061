using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The clocks of a node. The steady clock starts at zero with each process, and may be too fast or too slow. The wall clock is wrong, and can be set
/// while the node runs.
/// </summary>
internal sealed class RegisterClock(RegisterWorld world, int node)
{
    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // A separate source, so that clocks do not change other random numbers.
    private readonly SeededRandom _random = new(SeededRandom.Mix(world.Setup.Seed) + (ulong)node);
    private readonly double _rate = 1 + (world.Setup.Drift * ((node % 3) - 1));
    private long _born;
    private bool _isSet;

    /// <summary>The time since the process started, as its engine counts it.</summary>
    public Instant Now => new(world.Setup.Drift == 0 ? world.Now - _born : (long)((world.Now - _born) * _rate));

    /// <summary>The error of the wall clock.</summary>
    public TimeSpan Skew { get; private set; }

    public DateTimeOffset Wall => Epoch + TimeSpan.FromTicks(world.Now) + Skew;

    /// <summary>Converts a time of this process to the time of the world.</summary>
    public long ToWorld(Instant steady) => world.Setup.Drift == 0 ? steady.Ticks + _born : (long)(steady.Ticks / _rate) + 1 + _born;

    /// <summary>Starts the clock of a new process.</summary>
    public void Begin() => _born = world.Now;

    /// <summary>Sets the wall clock to another random error.</summary>
    public void Set()
    {
        var most = world.Setup.Skew;
        Skew = TimeSpan.FromTicks(_random.NextTicks(2 * most.Ticks)) - most;
        if (most > TimeSpan.Zero)
        {
            world.Counts.Count(_isSet ? Happening.ClockJump : Happening.ClockSkew);
        }

        _isSet = true;
    }
}
