using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>A request to one acceptor in one epoch.</summary>
internal abstract record AcceptorRequest
{
    /// <summary>The epoch. The request is void in any other one.</summary>
    public RegisterId Register { get; init; }

    /// <summary>The acceptor. Another store of the same node must not answer.</summary>
    public AcceptorId To { get; init; }

    /// <summary>Returned with the reply.</summary>
    public ulong Tag { get; init; }
}

/// <summary>Requests a promise to accept nothing below a ballot, and the accepted value (phase 1).</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="Known">The position of the proposer's value, so that only the difference is sent.</param>
internal sealed record Prepare(Ballot Ballot, Position Known) : AcceptorRequest;

/// <summary>Requests to accept a value (phase 2), as the difference to a value that the acceptor should have.</summary>
/// <param name="Ballot">The ballot.</param>
/// <param name="Next">
/// The proposer's next ballot. An acceptor that accepts the value also promises this ballot. That saves phase 1 of the next round (Rystsov 2018,
/// "CASPaxos" §2.2.1).
/// </param>
/// <param name="Delta">The value.</param>
internal sealed record Accept(Ballot Ballot, Ballot Next, ValueDelta Delta) : AcceptorRequest;

/// <summary>Requests the accepted value, without any change.</summary>
/// <param name="Known">The position of the reader's value.</param>
/// <param name="WantsDelta">Whether to send the difference. The reader needs it from only one acceptor.</param>
internal sealed record Query(Position Known, bool WantsDelta) : AcceptorRequest;

/// <summary>
/// Sends the value to a new acceptor before the epoch is sealed. So an epoch never starts with acceptors that cannot get the value.
/// </summary>
/// <param name="Chosen">The ballot in which the value was chosen.</param>
/// <param name="Value">The value.</param>
internal sealed record Stage(Ballot Chosen, RegisterValue Value) : AcceptorRequest;

/// <summary>
/// Moves an acceptor into an epoch, after the seal of the previous epoch was chosen. It carries the first value of the new epoch, or a value proposed
/// there since. An acceptor that does not vote in the new epoch learns that its own epoch is over.
/// </summary>
/// <param name="Accepted">The ballot of the value. None for the first value.</param>
/// <param name="Value">The value.</param>
internal sealed record Install(Ballot Accepted, RegisterValue Value) : AcceptorRequest;

/// <summary>The difference that leads to a value: the whole value, or batches from an earlier one.</summary>
/// <param name="Base">The position at which the batches start.</param>
/// <param name="Batches">The batches in order.</param>
/// <param name="Full">The whole value, if the batches do not lead there.</param>
/// <param name="After">The position of the value.</param>
internal sealed record ValueDelta(Position Base, ImmutableArray<Batch> Batches, RegisterValue? Full, Position After)
{
    public static ValueDelta Of(RegisterValue full) => new(Position.Nowhere, [], full, full.Position);

    /// <summary>Gets the value for a node that has <paramref name="held"/>. Null when the difference does not lead there.</summary>
    public RegisterValue? From(RegisterValue? held)
    {
        var value = Full ?? (held?.Position == Base ? held.Apply(Batches) : null);
        return value?.Position == After ? value : null;
    }
}
