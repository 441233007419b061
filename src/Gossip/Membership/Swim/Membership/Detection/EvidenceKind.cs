namespace Gossip;

/// <summary>
/// The kinds of evidence that explain why a member was suspected, was declared dead, left or came back. Each piece of evidence names a witness, the node
/// that made the observation.
/// </summary>
public enum EvidenceKind
{
    /// <summary>This node's datagram probe timed out.</summary>
    DirectProbeTimedOut = 0,

    /// <summary>
    /// The witness probed the member on behalf of this node, and got no answer. It sent a negative acknowledgement, so the witness itself is reachable.
    /// </summary>
    IndirectProbeFailed = 1,

    /// <summary>The witness was asked to probe the member and reported nothing. The witness itself may be slow or unreachable.</summary>
    IndirectProbeUnanswered = 2,

    /// <summary>This node's probe over a connection timed out.</summary>
    StreamProbeTimedOut = 3,

    /// <summary>The connection for a probe could not be opened, or it broke. The member's process has probably ended.</summary>
    StreamProbeRefused = 4,

    /// <summary>The witness suspects that the member is dead.</summary>
    Accused = 5,

    /// <summary>The suspicion ended without a refutation, and the witness declared the member dead.</summary>
    SuspicionExpired = 6,

    /// <summary>
    /// This node received a report that the member is dead. The witness is the node that declared the death or, if that is unknown, the report's sender.
    /// </summary>
    DeathAnnounced = 7,

    /// <summary>The member refuted a suspicion, or a report of its death.</summary>
    Refuted = 8,

    /// <summary>A later generation of the same node appeared, which proves that the previous process has ended.</summary>
    Replaced = 9,

    /// <summary>The member announced that it left.</summary>
    LeaveAnnounced = 10,
}
