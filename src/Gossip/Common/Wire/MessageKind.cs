namespace Gossip.Wire;

/// <summary>
/// The kinds of messages in a packet. Each value is a protobuf field number in the packet body, and its meaning never changes. A reader skips kinds that it
/// does not know. <c>gossip.proto</c> lists the fields of each kind.
/// </summary>
internal enum MessageKind
{
    None = 0,

    // Failure detection (SWIM §3-4, Lifeguard §IV).
    Ping = 1,
    Ack = 2,
    PingRequest = 3,
    Nack = 4,

    // Dissemination.
    Member = 5,
    Facts = 6, // changes to tags and metadata; see MetadataDelta
    Broadcast = 7,

    // Joining.
    JoinRequest = 8,
    JoinReply = 9,

    // Anti-entropy.
    SyncDigest = 10,
    SyncVersions = 11,
    SyncWant = 12,

    // Repair of broadcasts.
    BroadcastDigest = 13,
    BroadcastOffer = 14,
    BroadcastWant = 15,
    BroadcastCopy = 16,

    // One table for each cluster.
    TableIdTag = 17,
    TableAnnouncement = 18,

    // A member's suspicions, for the client that polls it.
    ContactSuspicion = 19,

    // User messages.
    Envelope = 32,
    Receipt = 33,
    Reply = 34,
    Cancel = 35,

    // User messages forwarded by a third member.
    Relay = 36,
    Relayed = 37,
    Returned = 38,

    // Lanes (numbered, ordered frames of user messages). Lane is a packet's lane header. Skipped replaces a message that its sender abandoned.
    Lane = 39,
    Skipped = 46,

    // The header of a datagram with best-effort messages.
    Datagram = 47,

    // Agreement.
    AcceptorRequest = 40,
    AcceptorReply = 41,
    Proposal = 42,
    ProposalAnswer = 43,
    Turn = 44,
    Event = 45,

    // Agreement on locks and the key-value store. These mirror the six kinds above, in the same order. CoordinationEvent notifies waiting nodes.
    CoordinationRequest = 56,
    CoordinationReply = 57,
    CoordinationProposal = 58,
    CoordinationAnswer = 59,
    CoordinationTurn = 60,
    CoordinationEvent = 61,

    // Byte streams.
    StreamOpen = 48,
    StreamAnswer = 49,
    StreamData = 50,
    StreamCredit = 51,
    StreamEnd = 52,
    StreamStop = 53,
    StreamReset = 54,
}
