using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Whether datagrams travel to a member and back, as far as this node knows.</summary>
internal enum UdpReachability : byte
{
    Open,

    /// <summary>The member answered on a connection, and did not answer datagrams.</summary>
    Blocked,

    /// <summary>The path was not checked, but no member at all answers this node's datagrams.</summary>
    PresumedBlocked,
}

/// <summary>The state that <see cref="DatagramPaths"/> keeps for one member.</summary>
internal struct DatagramPath()
{
    /// <summary>The time of the member's latest acknowledgement that arrived as a datagram.</summary>
    public Instant LastAnswer = Instant.LongAgo;

    public Instant CheckStarted;

    /// <summary>The number of steps of the running check, or zero if no check is running.</summary>
    public short Steps;

    /// <summary>The number of steps in which the member answered only on a connection.</summary>
    public short Misses;

    /// <summary>Whether the member has answered on a connection since the latest step.</summary>
    public bool HasAnsweredOnStream;
}
