namespace Gossip.Simulation.Coordination;

/// <summary>The setup of a world of locks.</summary>
internal sealed record CoordinationSetup
{
    public required ulong Seed { get; init; }

    public int Nodes { get; init; } = 5;

    /// <summary>Whether a majority of the voters loses its stores at the end, while other nodes hold locks.</summary>
    public bool LosesMajority { get; init; }

    /// <summary>
    /// Whether all nodes restart without their stores at the very end. Tokens then rise only if no clock was set back, so use no other faults.
    /// </summary>
    public bool LosesAllData { get; init; }

    public double Loss { get; init; }

    public TimeSpan DelayMax { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The largest difference between the rates of two clocks.</summary>
    public double Drift { get; init; } = 0.1;

    public TimeSpan LeaseTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether each node draws its own lease time, from 2 s up to <see cref="LeaseTime"/>.</summary>
    public bool HasMixedLeases { get; init; }

    /// <summary>Whether the nodes stand still periodically, as under a CPU quota. The stalls continue after all other faults have ended.</summary>
    public bool Stalls { get; init; }

    /// <summary>Whether voters have durable stores, so that they are replaced later after a crash.</summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>The duration of the faults; zero for none.</summary>
    public TimeSpan Chaos { get; init; } = TimeSpan.FromMinutes(4);

    /// <summary>The number of lock users on each node.</summary>
    public int Users { get; init; } = 2;
}
