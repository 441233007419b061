using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>A request to one Paxos acceptor in one epoch. An epoch is the period in which one list of voters applies.</summary>
internal abstract record AcceptorRequest
{
    /// <summary>The register and epoch. The request is not valid in any other epoch.</summary>
    public RegisterId Register { get; init; }

    /// <summary>The addressed acceptor. A different store on the same node must not answer in its name.</summary>
    public AcceptorId To { get; init; }

    /// <summary>A number that the reply echoes, so that the sender can match the two.</summary>
    public ulong Tag { get; init; }
}

/// <summary>Asks the acceptor to promise to reject all lower ballots, and to report the value that it last accepted (phase 1).</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="Known">The position (revision and digest) of the proposer's value, so that only the difference is sent.</param>
internal sealed record Prepare(Ballot Ballot, Position Known) : AcceptorRequest;

/// <summary>Asks the acceptor to accept a value (phase 2).</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="NextBallot">
/// The proposer's next ballot. An acceptor that accepts the value also promises this ballot. That saves phase 1 of the next round (Rystsov 2018,
/// "CASPaxos" §2.2.1).
/// </param>
/// <param name="Delta">The value, as a delta from the value that the acceptor is expected to have.</param>
/// <param name="Note">The body of a <see cref="RoundNote"/> for the next coordinator, or empty.</param>
internal sealed record Accept(Ballot Ballot, Ballot NextBallot, ValueDelta Delta, ReadOnlyMemory<byte> Note = default) : AcceptorRequest;

/// <summary>Asks for the accepted value, without changing the acceptor's state.</summary>
/// <param name="Known">The position of the reader's value.</param>
/// <param name="WantsDelta">Whether to send the delta from the reader's value. The reader needs it from only one acceptor.</param>
internal sealed record Query(Position Known, bool WantsDelta) : AcceptorRequest;

/// <summary>
/// Sends the value to a future voter before the current epoch is sealed (ended). This ensures that an epoch never starts with voters that cannot receive the
/// value.
/// </summary>
/// <param name="Chosen">The ballot in which the value was chosen.</param>
/// <param name="Value">The value.</param>
internal sealed record Stage(Ballot Chosen, RegisterValue Value) : AcceptorRequest;

/// <summary>
/// Moves an acceptor into a new epoch, once the value that seals the previous epoch has been chosen. The request carries the first value of the new epoch, or
/// a later value proposed in it. An acceptor that is not a voter in the new epoch learns from the request that its own epoch is over.
/// </summary>
/// <param name="Accepted">The ballot of the value. None for the first value.</param>
/// <param name="Value">The value.</param>
internal sealed record Install(Ballot Accepted, RegisterValue Value) : AcceptorRequest;

/// <summary>
/// Tells a voter that an operator has given up another voter, which then loses its seat even without a replacement. There is no reply: the sender waits for
/// the next epoch.
/// </summary>
/// <param name="Voter">The voter to remove.</param>
internal sealed record RemoveVoter(AcceptorId Voter) : AcceptorRequest;

/// <summary>A register value in transit: either the batches of changes that produce it from an earlier value, or the whole value.</summary>
/// <param name="Base">The position of the earlier value that the batches apply to.</param>
/// <param name="Batches">The batches in order.</param>
/// <param name="Full">The whole value, or null if batches are sent instead.</param>
/// <param name="After">The position of the resulting value.</param>
internal sealed record ValueDelta(Position Base, ImmutableArray<Batch> Batches, RegisterValue? Full, Position After)
{
    public static ValueDelta Of(RegisterValue full) => new(Position.None, [], full, full.Position);

    /// <summary>Applies the delta to <paramref name="held"/>. Returns null if that does not produce the value at <see cref="After"/>.</summary>
    public RegisterValue? ApplyTo(RegisterValue? held)
    {
        var value = Full ?? (held?.Position == Base ? held.Apply(Batches) : null);
        return value?.Position == After ? value : null;
    }
}
