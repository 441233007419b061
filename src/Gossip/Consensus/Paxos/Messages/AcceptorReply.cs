using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>An acceptor's reply to an <see cref="AcceptorRequest"/>.</summary>
[WireMessage(Order = [1, 4, 5]), KindField(1, typeof(ulong))]
internal abstract partial record AcceptorReply
{
    /// <summary>The acceptor that replies. During the bootstrap, this is its slot in the list of bootstrap nodes.</summary>
    [Field(4)]
    public AcceptorId From { get; init; }

    /// <summary>The tag of the request.</summary>
    [Field(5)]
    public ulong Tag { get; init; }
}

/// <summary>The acceptor promises to reject all lower ballots, and reports the value that it last accepted (Paxos phase 1).</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Accepted">The ballot of the accepted value.</param>
/// <param name="Delta">The accepted value, as a delta from the proposer's value.</param>
/// <param name="Metadata">The metadata of the round with the accepted value, if the acceptor has it.</param>
[WireKind(16, Order = [6, 7, 9, 16, 15])]
internal sealed record Promise(
    [Field(6)] Ballot Ballot, [Field(7)] Ballot Accepted, [Field(9)] ValueDelta Delta, [Inline] RoundMetadata? Metadata = null) : AcceptorReply
{
    /// <summary>The acceptor's recent values. The delta of an accept request may start from any of them.</summary>
    [Field(54, MaxCount = FetchChunk.MaxBases)]
    public ImmutableArray<Position> Bases { get; init; } = [];
}

/// <summary>The acceptor accepted the value.</summary>
/// <param name="Ballot">The ballot of the request.</param>
[WireKind(17)]
internal sealed record Accepted([Field(6)] Ballot Ballot) : AcceptorReply;

/// <summary>The acceptor has promised a higher ballot.</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Promised">The promised ballot.</param>
[WireKind(18)]
internal sealed record Rejected([Field(6)] Ballot Ballot, [Field(7)] Ballot Promised) : AcceptorReply;

/// <summary>The acceptor cannot apply the batches of changes in an accept request to the value that it has.</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Held">
/// The position of the acceptor's value, so that the proposer can resend the batches from there. <see cref="Position.None"/> if the acceptor needs the
/// whole value.
/// </param>
[WireKind(19)]
internal sealed record MissingBaseReply([Field(6)] Ballot Ballot, [Field(8)] Position Held) : AcceptorReply
{
    /// <summary>The acceptor's recent values. The delta of an accept request may start from any of them.</summary>
    [Field(54, MaxCount = FetchChunk.MaxBases)]
    public ImmutableArray<Position> Bases { get; init; } = [];
}

/// <summary>The reply to a <see cref="Query"/>: the value that the acceptor last accepted.</summary>
/// <param name="Accepted">The ballot of the value. None for the first value of an epoch.</param>
/// <param name="Position">The position of the value.</param>
/// <param name="Delta">The value, as a delta from the reader's value. Null unless the query asked for it.</param>
[WireKind(20, Order = [6, 8, 11, 9])]
internal sealed record QueryReply([Field(6)] Ballot Accepted, [Field(8)] Position Position, [Field(9)] ValueDelta? Delta) : AcceptorReply
{
    /// <summary>Whether the acceptor's node is about to stop.</summary>
    [Field(11)]
    public bool IsLeaving { get; init; }

    /// <summary>Whether the acceptor's node is fetching a large state, and cannot vote until that state has arrived.</summary>
    [Field(40)]
    public bool IsCatchingUp { get; init; }

    /// <summary>The answers to the query's questions, from the value at <see cref="Position"/>.</summary>
    [Field(50)]
    public ReadQueryResults? QueryResults { get; init; }
}

/// <summary>The epoch of the request is over.</summary>
/// <param name="Register">A later epoch.</param>
/// <param name="Configuration">The voters of that epoch.</param>
[WireKind(21)]
internal sealed record EpochEndedReply([Inline] RegisterId Register, [Field(12)] Configuration Configuration) : AcceptorReply;

/// <summary>
/// The node does not have the requested acceptor: the acceptor has not entered that epoch, it belongs to a different register, or the node has a different
/// replica id. <see cref="AcceptorReply.From"/> names the acceptor that the node does have.
/// </summary>
/// <param name="To">The acceptor that the request was addressed to.</param>
/// <param name="Register">The register and epoch that the node's acceptor is in, if any.</param>
/// <param name="Configuration">The voters of that epoch.</param>
[WireKind(22, Order = [2, 3, 13, 12])]
internal sealed record NoAcceptorReply([Field(13)] AcceptorId To, [Inline] RegisterId Register, [Field(12)] Configuration? Configuration) : AcceptorReply
{
    /// <summary>Whether the node has a different replica id, so that the requested acceptor counts as lost.</summary>
    public bool IsOtherReplica => From.Node == To.Node && From.ReplicaId != To.ReplicaId;
}

/// <summary>The reply to a <see cref="StageRequest"/> request: the acceptor has received the value, and is ready to become a voter.</summary>
/// <param name="Position">The position of the value.</param>
[WireKind(23)]
internal sealed record StageReply([Field(8)] Position Position) : AcceptorReply;

/// <summary>The reply to an <see cref="InstallRequest"/> request: the acceptor has entered the epoch, or has recorded that it is not a voter in it.</summary>
/// <param name="Register">The epoch.</param>
[WireKind(24)]
internal sealed record InstallReply([Inline] RegisterId Register) : AcceptorReply;
