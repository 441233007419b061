using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>A request to one Paxos acceptor in one epoch. An epoch is the period in which one list of voters applies.</summary>
[WireMessage, KindField(1, typeof(ulong))]
[IgnoredField(12, typeof(Configuration)), IgnoredField(14, typeof(long)), IgnoredField(15, typeof(TimeSpan))] // fields of replies
internal abstract partial record AcceptorRequest
{
    /// <summary>The register and epoch. The request is not valid in any other epoch.</summary>
    [Inline]
    public RegisterId Register { get; init; }

    /// <summary>The addressed acceptor. A different replica on the same node must not answer in its name.</summary>
    [Field(4)]
    public AcceptorId To { get; init; }

    /// <summary>A number that the reply echoes, so that the sender can match the two.</summary>
    [Field(5)]
    public ulong Tag { get; init; }

    /// <summary>Whether the request must not overtake earlier ones on the bypass. It is not encoded.</summary>
    public bool KeepsOrder { get; init; }
}

/// <summary>Asks the acceptor to promise to reject all lower ballots, and to report the value that it last accepted (phase 1).</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="Known">The position (revision and digest) of the proposer's value, so that only the difference is sent.</param>
[WireKind(1)]
internal sealed record Prepare([Field(6)] Ballot Ballot, [Field(8)] Position Known) : AcceptorRequest
{
    /// <summary>The recent values of the proposer's node. The delta may start from any of them.</summary>
    [Field(54, MaxCount = FetchChunk.MaxBases)]
    public ImmutableArray<Position> Bases { get; init; } = [];
}

/// <summary>Asks the acceptor to accept a value (phase 2).</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="NextBallot">
/// The proposer's next ballot. An acceptor that accepts the value also promises this ballot. That saves phase 1 of the next round (Rystsov 2018,
/// "CASPaxos" §2.2.1).
/// </param>
/// <param name="Delta">The value, as a delta from the value that the acceptor is expected to have.</param>
/// <param name="Metadata">The body of a <see cref="RoundMetadata"/> for the next coordinator, or empty.</param>
[WireKind(2)]
internal sealed record Accept(
    [Field(6)] Ballot Ballot,
    [Field(7)] Ballot NextBallot,
    [Field(9)] ValueDelta Delta,
    [Field(16, IsOptional = true)] ReadOnlyMemory<byte> Metadata = default) : AcceptorRequest;

/// <summary>Asks for the accepted value, without changing the acceptor's state.</summary>
/// <param name="Known">The position of the reader's value.</param>
/// <param name="WantsDelta">Whether to send the delta from the reader's value. The reader needs it from only one acceptor.</param>
/// <param name="ReadQueries">Questions to answer in place of the delta.</param>
[WireKind(3)]
internal sealed record Query([Field(8)] Position Known, [Field(11)] bool WantsDelta, [Field(50)] ReadQueries? ReadQueries = null) : AcceptorRequest;

/// <summary>
/// Sends the value to a future voter before the current epoch is sealed (ended). This ensures that an epoch never starts with voters that cannot receive the
/// value.
/// </summary>
/// <param name="Chosen">The ballot in which the value was chosen.</param>
/// <param name="Value">The value.</param>
[WireKind(4)]
internal sealed record StageRequest([Field(6)] Ballot Chosen, [Field(10)] RegisterValue Value) : AcceptorRequest;

/// <summary>
/// Moves an acceptor into a new epoch, once the value that seals the previous epoch has been chosen. The request carries the first value of the new epoch, or
/// a later value proposed in it. An acceptor that is not a voter in the new epoch learns from the request that its own epoch is over.
/// </summary>
/// <param name="Accepted">The ballot of the value. None for the first value.</param>
/// <param name="Value">The value.</param>
[WireKind(5)]
internal sealed record InstallRequest([Field(6)] Ballot Accepted, [Field(10)] RegisterValue Value) : AcceptorRequest;

/// <summary>
/// Tells a voter that an operator has removed another voter, which then stops voting even without a replacement. There is no reply: the sender waits for
/// the next epoch.
/// </summary>
/// <param name="Voter">The voter to remove.</param>
[WireKind(7)]
internal sealed record RemoveVoter([Field(13)] AcceptorId Voter) : AcceptorRequest;
