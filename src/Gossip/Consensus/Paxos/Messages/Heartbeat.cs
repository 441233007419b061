using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Asks a node whose answer is late how far it has got. The tag is the sender's time.</summary>
/// <param name="HasOvertaken">Whether this copy took the bypass, so that earlier messages may still be under way.</param>
[WireKind(13)]
internal sealed record Heartbeat([Field(11)] bool HasOvertaken = false) : AcceptorRequest
{
    /// <summary>Whether earlier heartbeats are unanswered too, as while TCP backs off after several losses. It is not encoded.</summary>
    public bool IsLinkStalled { get; init; }
}

/// <summary>The reply to a <see cref="Heartbeat"/>. It is no vote, and does not wait for the disk.</summary>
/// <param name="HasOvertaken">Whether the heartbeat or this reply took the bypass.</param>
/// <param name="StalledFor">The time since the node's proposer last made progress.</param>
/// <param name="FirstHeld">The lowest sequence number among the sender's changes that the proposer is working on, or 0.</param>
/// <param name="LastHeld">The highest such number, or 0.</param>
[WireKind(31)]
internal sealed record HeartbeatReply(
    [Field(11)] bool HasOvertaken, [Field(15)] TimeSpan StalledFor, [Field(52)] ulong FirstHeld, [Field(53)] ulong LastHeld) : AcceptorReply
{
    /// <summary>Whether the node is the coordinator, and its rounds keep waiting for the network.</summary>
    [Field(55)]
    public bool HasSlowRounds { get; init; }

    /// <summary>The round of the highest ballot that the node's acceptor has promised. It is lower on a voter that lags behind the coordinator.</summary>
    [Field(56)]
    public ulong PromisedRound { get; init; }

    public bool Holds(ChangeId change) => change.Sequence >= FirstHeld && change.Sequence <= LastHeld;
}
