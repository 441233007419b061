using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>
/// The clocks of one node. They run at a rate of their own; the steady one stands still while the machine sleeps, and the wall clock can be set.
/// </summary>
internal sealed class NodeClock(CoordinationWorld world, double rate)
{
    private static readonly long Epoch = TimeSpan.FromDays(365).Ticks;
    private long _slept;
    private long _asleepSince = -1;
    private long _set;

    public double Rate => rate;

    public Moment Now => new(
        Steady(_asleepSince >= 0 ? _asleepSince : world.Now),
        (ulong)((Epoch + (long)(world.Now * rate) + _set) / TimeSpan.TicksPerMicrosecond),
        world.Bug.BootTicks((long)(world.Now * rate)));

    /// <summary>Converts a steady time to the time of the world.</summary>
    public long ToWorld(Instant steady) => steady == Instant.Never ? long.MaxValue : (long)(steady.Ticks / rate) + _slept + 1;

    public void Sleep() => _asleepSince = world.Now;

    public void Wake()
    {
        _slept += world.Now - _asleepSince;
        _asleepSince = -1;
    }

    /// <summary>Sets the wall clock.</summary>
    public void Set(TimeSpan by) => _set += by.Ticks;

    private Instant Steady(long now) => new((long)((now - _slept) * rate));
}
