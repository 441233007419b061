namespace Gossip.Agreement;

/// <summary>An acceptor's reply to an <see cref="AcceptorRequest"/>.</summary>
internal abstract record AcceptorReply
{
    /// <summary>The acceptor that replies. During the bootstrap, this is its slot in the list of bootstrap nodes.</summary>
    public AcceptorId From { get; init; }

    /// <summary>The tag of the request.</summary>
    public ulong Tag { get; init; }
}

/// <summary>The acceptor promises to reject all lower ballots, and reports the value that it last accepted (Paxos phase 1).</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Accepted">The ballot of the accepted value.</param>
/// <param name="Delta">The accepted value, as a delta from the proposer's value.</param>
/// <param name="Note">The note of the round with the accepted value, if the acceptor has it.</param>
internal sealed record Promise(Ballot Ballot, Ballot Accepted, ValueDelta Delta, RoundNote? Note = null) : AcceptorReply;

/// <summary>The acceptor accepted the value.</summary>
/// <param name="Ballot">The ballot of the request.</param>
internal sealed record Accepted(Ballot Ballot) : AcceptorReply;

/// <summary>The acceptor has promised a higher ballot.</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Promised">The promised ballot.</param>
internal sealed record Rejected(Ballot Ballot, Ballot Promised) : AcceptorReply;

/// <summary>The acceptor cannot apply the batches of changes in an accept request to the value that it has.</summary>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Held">
/// The position of the acceptor's value, so that the proposer can resend the batches from there. <see cref="Position.None"/> if the acceptor needs the
/// whole value.
/// </param>
internal sealed record NeedsBase(Ballot Ballot, Position Held) : AcceptorReply;

/// <summary>The reply to a <see cref="Query"/>: the value that the acceptor last accepted.</summary>
/// <param name="Accepted">The ballot of the value. None for the first value of an epoch.</param>
/// <param name="Position">The position of the value.</param>
/// <param name="Delta">The value, as a delta from the reader's value. Null unless the query asked for it.</param>
internal sealed record Report(Ballot Accepted, Position Position, ValueDelta? Delta) : AcceptorReply
{
    /// <summary>Whether the acceptor's node is about to stop.</summary>
    public bool IsLeaving { get; init; }
}

/// <summary>The epoch of the request is over.</summary>
/// <param name="Register">A later epoch.</param>
/// <param name="Configuration">The voters of that epoch.</param>
internal sealed record Moved(RegisterId Register, Configuration Configuration) : AcceptorReply;

/// <summary>
/// The node does not have the requested acceptor: the acceptor has not entered that epoch, it belongs to a different register, or the node has a different
/// store. <see cref="AcceptorReply.From"/> names the acceptor that the node does have.
/// </summary>
/// <param name="To">The acceptor that the request was addressed to.</param>
/// <param name="Register">The register and epoch that the node's acceptor is in, if any.</param>
/// <param name="Configuration">The voters of that epoch.</param>
internal sealed record Absent(AcceptorId To, RegisterId Register, Configuration? Configuration) : AcceptorReply
{
    /// <summary>Whether the node has a different store, so that the requested one counts as lost.</summary>
    public bool IsOtherStore => From.Node == To.Node && From.Store != To.Store;
}

/// <summary>The reply to a <see cref="Stage"/> request: the acceptor has received the value, and is ready to become a voter.</summary>
/// <param name="Position">The position of the value.</param>
internal sealed record Staged(Position Position) : AcceptorReply;

/// <summary>The reply to an <see cref="Install"/> request: the acceptor has entered the epoch, or has recorded that it is not a voter in it.</summary>
/// <param name="Register">The epoch.</param>
internal sealed record Installed(RegisterId Register) : AcceptorReply;
