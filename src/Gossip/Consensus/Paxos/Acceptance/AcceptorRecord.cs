using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// A log record of one change to an acceptor's state. It must be durable before the reply to its request, or any later reply, is sent. After a restart, the
/// records are replayed in order.
/// </summary>
[WireMessage, KindField(1, typeof(int))]
internal abstract partial record AcceptorRecord;

/// <summary>The acceptor promised to reject all lower ballots.</summary>
[WireKind(1)]
internal sealed record PromiseRecord([Field(2)] Ballot Ballot) : AcceptorRecord;

/// <summary>The acceptor accepted a value, and promised the next ballot of its proposer. A standby records its copies in the same way.</summary>
[WireKind(2)]
internal sealed record AcceptRecord([Field(2)] Ballot Ballot, [Field(3)] Ballot NextBallot, [Field(4)] ValueDelta Delta) : AcceptorRecord
{
    /// <summary>The accepted value, if it was already computed from the delta.</summary>
    public RegisterValue? Value { get; init; }
}

/// <summary>The acceptor entered an epoch, or learned of one in which it is not a voter.</summary>
[WireKind(3)]
internal sealed record InstallRecord([Field(2)] Ballot Accepted, [Field(5)] RegisterValue Value) : AcceptorRecord;

/// <summary>The acceptor took a slot in a list of bootstrap nodes, and left its previous register, if any.</summary>
[WireKind(4, Order = [1, 6, 7, 5])]
internal sealed record BindRecord([Field(6)] Guid BootstrapList, [Field(7)] AcceptorId VoterId, [Field(5)] RegisterValue Value) : AcceptorRecord;

/// <summary>
/// The acceptor's node uses a register in which the acceptor does not vote. If the acceptor had another register, it has left that register, and keeps the
/// last value only to report it to other nodes.
/// </summary>
[WireKind(6)]
internal sealed record LeaveRecord([Field(10)] HistoryId HistoryId, [Field(11)] Configuration Configuration) : AcceptorRecord;

/// <summary>
/// The complete durable state of the acceptor, which supersedes all earlier records. See <see cref="Acceptor"/> for the meaning of the fields.
/// </summary>
[WireKind(5, Order = [1, 6, 7])]
internal sealed record CheckpointRecord(
    [Field(6)] Guid BootstrapList,
    [Field(7)] AcceptorId VoterId,
    [Field(2)] Ballot Accepted,
    [Field(3)] Ballot Promised,
    [Field(5)] RegisterValue? Value,
    [Field(8)] RegisterValue? PreviousValue = null,
    [Field(9, When = nameof(CheckpointRecord.PreviousValue))] Ballot PreviousBallot = default,
    [Inline] LeaveRecord? FollowedRegister = null) : AcceptorRecord
{
    /// <summary>The state of a new acceptor.</summary>
    public static CheckpointRecord Empty { get; } = new(default, default, default, default, null);

    /// <summary>The last value of a register that the acceptor was in, or null. A vote in a bootstrap is no such value.</summary>
    public RegisterValue? Copy => Value is { Configuration.Epoch: > 0 } ? Value : PreviousValue;

    /// <summary>The latest register that the acceptor knows, or none.</summary>
    public HistoryId HistoryId => FollowedRegister?.HistoryId ?? Copy?.HistoryId ?? default;
}
