namespace Gossip.Simulation;

/// <summary>The current behaviour of the links.</summary>
internal readonly record struct LinkConditions
{
    /// <summary>The one-way latency of the fastest link.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>The additional latency of the slowest link. Each pair of nodes has its own part of it.</summary>
    public TimeSpan LatencySpread { get; init; }

    /// <summary>The mean of the additional delay of each packet. It is distributed exponentially, so packets overtake each other.</summary>
    public TimeSpan Jitter { get; init; }

    /// <summary>The probability that a datagram is lost.</summary>
    public double Loss { get; init; }

    /// <summary>The probability that a datagram arrives twice.</summary>
    public double Duplication { get; init; }
}
