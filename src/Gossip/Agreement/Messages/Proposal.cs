namespace Gossip.Agreement;

/// <summary>A change for a node's proposer.</summary>
/// <param name="Change">The change.</param>
/// <param name="Remaining">The time for which the client still waits.</param>
/// <param name="Insist">Whether to take over even if another proposer seems to be active, because that one did not answer.</param>
/// <param name="Known">The position of the client's value. The answer contains the difference.</param>
/// <param name="Register">The incarnation of the register that the client uses. No other register decides the change. Empty when unknown.</param>
internal sealed record Proposal(Change Change, TimeSpan Remaining, bool Insist, Position Known, Guid Register = default);

/// <summary>The answer of a proposer.</summary>
/// <param name="Id">The change. Its session identifies the receiver.</param>
/// <param name="Verdict">The outcome.</param>
/// <param name="Result">The result of the change.</param>
/// <param name="Leader">The node to ask instead.</param>
/// <param name="Delta">
/// The chosen value. Only a read can get the whole value. A change with a body gets recent batches, or null if they do not lead from the client's value to
/// this one.
/// </param>
/// <param name="Ballot">The ballot in which the value was chosen.</param>
internal sealed record ProposalAnswer(ChangeId Id, Verdict Verdict, ReadOnlyMemory<byte> Result = default, NodeInstance Leader = default, ValueDelta? Delta = null, Ballot Ballot = default);
