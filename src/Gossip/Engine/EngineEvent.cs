using Gossip.Primitives;

namespace Gossip.Engine;

internal enum EngineEventKind
{
    /// <summary>A member's state changed. This event is for logs and counters, because views show the same to users.</summary>
    StateChanged,

    /// <summary>A broadcast arrived for the first time.</summary>
    BroadcastReceived,

    /// <summary>A join succeeded or failed.</summary>
    JoinSettled,

    /// <summary>After a join: this node and the members that its host knows now know each other.</summary>
    Introduced,

    /// <summary>The other members know that this node leaves, or there are none.</summary>
    LeaveSettled,

    /// <summary>Other members know a later generation of this node. The owner must restart the engine with a higher one.</summary>
    GenerationOutdated,

    /// <summary>Another process uses this node's identity at another address.</summary>
    IdentityConflict,

    /// <summary>A new node was refused because the member table is full.</summary>
    TableFull,

    /// <summary>A new node was refused, or it withdrew its request to join, for the given reason.</summary>
    NewcomerRefused,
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
}

/// <summary>An event for the engine's owner. The kind determines which properties are set.</summary>
internal readonly record struct EngineEvent(EngineEventKind Kind)
{
    public NodeInstance Subject { get; init; }

    public NodeEndpoint Endpoint { get; init; }

    public MemberState Before { get; init; }

    public MemberState After { get; init; }

    public string? Reason { get; init; }

    public long Token { get; init; }

    public JoinStatus Status { get; init; }

    public ulong Generation { get; init; }

    public ReadOnlyMemory<byte> Payload { get; init; }
}
