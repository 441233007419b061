using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>The setup of a world.</summary>
internal sealed record SimSetup
{
    public required ulong Seed { get; init; }

    public required int Nodes { get; init; }

    public required ProtocolTiming Timing { get; init; }

    public required LinkConditions Conditions { get; init; }

    /// <summary>The highest number of members.</summary>
    public int MaxMembers { get; init; } = 16 * 1024;

    /// <summary>The time for which nodes keep broadcasts for members that missed them.</summary>
    public TimeSpan BroadcastWindow { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>An MTU of 1280 less the headers of IPv6 and UDP: the engine's default.</summary>
    public int MaxDatagramSize { get; init; } = 1232;
}
