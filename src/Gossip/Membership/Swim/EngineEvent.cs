using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

internal enum EngineEventKind
{
    /// <summary>A member's state changed. This event is only for logs and counters. Users see the change in the next cluster view.</summary>
    StateChanged,

    /// <summary>A broadcast arrived for the first time.</summary>
    BroadcastReceived,

    /// <summary>A join succeeded or failed.</summary>
    JoinSettled,

    /// <summary>The introduction that follows a join has ended: this node has fetched the member list and greeted the members, or has timed out.</summary>
    Introduced,

    /// <summary>
    /// The announcement that this node has left is finished: members acknowledged it, all attempts were used, or there are no members to notify.
    /// </summary>
    LeaveSettled,

    /// <summary>Other members know a later generation of this node. The engine's owner must start a new engine with an even higher generation.</summary>
    GenerationOutdated,

    /// <summary>Another process uses this node's identity at another address.</summary>
    IdentityConflict,

    /// <summary>This node has started alone, and must yield to such a process. See <see cref="IdentityClaim"/>.</summary>
    IdentityLost,

    /// <summary>A new node was refused because the member table is full.</summary>
    TableFull,

    /// <summary>A new node was refused, or it withdrew its request to join. <see cref="EngineEvent.Reason"/> says why.</summary>
    NewcomerRefused,

    /// <summary>A client has joined through this node, or has sent its own statement or its features.</summary>
    ClientSeen,

    /// <summary>A client has polled this node, which is its contact.</summary>
    ClientPolled,

    /// <summary>This node has no table, and has heard from a node outside its view that has one.</summary>
    Called,

    /// <summary>This node has met the nodes of another table. <see cref="EngineEvent.Reason"/> names the side to stop.</summary>
    OtherTable,

    /// <summary>A node outside the view has another table, and neither table has data directories. A join through a seed would merge the two.</summary>
    RivalMet,

    /// <summary>A member has another table, and neither table has data directories. See <see cref="EngineEvent.Rival"/>.</summary>
    RivalJoined,
}

/// <summary>The outcome of a join.</summary>
internal enum JoinStatus
{
    Accepted = 0,
    Unreachable = 1,
    TimedOut = 2,
    ClusterMismatch = 3,
    VersionMismatch = 4,
    Self = 5,
    DuplicateId = 6,
    StaleGeneration = 7,
    Full = 8,
    Stopped = 9,
    KeyMismatch = 10,
    NotReady = 11,
    TokenRefused = 12,
    TlsMismatch = 13,
    CertificateRefused = 14,
    NodeIdRefused = 15,
    OtherTable = 16,

    /// <summary>Not an outcome yet: the newcomer repeats its request with <see cref="ClaimStatement.Token"/>.</summary>
    OpenTokenNeeded = 17,

    /// <summary>The machine refuses the connection, or its web server has no node at the path.</summary>
    Vacant = 18,

    /// <summary>The host has seen the newcomer's data directory opened at least as often, so the newcomer has an old copy.</summary>
    OutdatedCopy = 19,
}

/// <summary>An event for the engine's owner. The kind determines which properties are set.</summary>
internal readonly record struct EngineEvent(EngineEventKind Kind)
{
    public NodeInstance Subject { get; init; }

    public NodeEndpoint Endpoint { get; init; }

    public MemberState Before { get; init; }

    public MemberState After { get; init; }

    public string? Reason { get; init; }

    /// <summary>The names of the other node, if a join was refused because they differ.</summary>
    public ClusterNames? OtherNames { get; init; }

    public ConflictingTable Rival { get; init; }

    public long Token { get; init; }

    public JoinStatus Status { get; init; }

    public ulong Generation { get; init; }

    public ReadOnlyMemory<byte> Payload { get; init; }
}
