namespace Gossip.Agreement;

/// <summary>
/// A log record of one change to an acceptor's state. It must be durable before the reply to its request, or any later reply, is sent. After a restart, the
/// records are replayed in order.
/// </summary>
internal abstract record AcceptorRecord;

/// <summary>The acceptor promised to reject all lower ballots.</summary>
internal sealed record PromiseRecord(Ballot Ballot) : AcceptorRecord;

/// <summary>The acceptor accepted a value, and promised the next ballot of its proposer. A standby records its copies in the same way.</summary>
internal sealed record AcceptRecord(Ballot Ballot, Ballot NextBallot, ValueDelta Delta) : AcceptorRecord
{
    /// <summary>The accepted value, if it was already computed from the delta.</summary>
    public RegisterValue? Value { get; init; }
}

/// <summary>The acceptor entered an epoch, or learned of one in which it is not a voter.</summary>
internal sealed record InstallRecord(Ballot Accepted, RegisterValue Value) : AcceptorRecord;

/// <summary>The acceptor took a slot in a list of bootstrap nodes, and left its previous register, if any.</summary>
internal sealed record BindRecord(Guid BootstrapList, AcceptorId VoterId, RegisterValue Value) : AcceptorRecord;

/// <summary>
/// The acceptor's node uses a register in which the acceptor does not vote. If the acceptor had another register, it has left that register, and keeps the
/// last value only to report it to other nodes.
/// </summary>
internal sealed record LeaveRecord(Lineage Lineage, Configuration Configuration) : AcceptorRecord;

/// <summary>
/// The complete durable state of the acceptor, which supersedes all earlier records. See <see cref="Acceptor"/> for the meaning of the fields.
/// </summary>
internal sealed record CheckpointRecord(
    Guid BootstrapList,
    AcceptorId VoterId,
    Ballot Accepted,
    Ballot Promised,
    RegisterValue? Value,
    RegisterValue? PreviousValue = null,
    Ballot PreviousBallot = default,
    LeaveRecord? FollowedRegister = null) : AcceptorRecord;
