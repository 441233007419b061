using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>A client's request to a proposer to decide a change.</summary>
/// <param name="Change">The change.</param>
/// <param name="Remaining">How much longer the client will wait.</param>
/// <param name="TakeOver">Whether to take over even if another proposer seems to be active, because that proposer did not answer the client.</param>
/// <param name="Known">The position (revision and digest) of the latest value that the client has. The answer can then carry a delta from that value.</param>
/// <param name="Register">The incarnation of the register that the client uses. A proposer of any other register refuses the change. Empty if unknown.</param>
/// <param name="After">
/// The <see cref="RegisterValue.Serial"/> of a value that was chosen before any attempt could apply the change. The proposer refuses the change if a later
/// result has been forgotten. A change without one is not checked.
/// </param>
/// <param name="ReadQueries">With an empty change: questions to answer from the chosen value, in place of the delta.</param>
[WireMessage]
internal sealed partial record Proposal(
    [Field(1)] Change Change,
    [Field(2)] TimeSpan Remaining,
    [Field(3)] bool TakeOver,
    [Field(4)] Position Known,
    [Field(5, IsOptional = true)] Guid Register = default,
    long? After = null,
    [Field(40)] ReadQueries? ReadQueries = null)
{
    /// <summary>The value of <see cref="After"/> while the client has no recent serial. The proposer answers with one, and does not apply the change.</summary>
    public const long NoSerial = 0;

    /// <summary>Whether the change must not overtake earlier ones on the bypass. It is not encoded.</summary>
    public bool KeepsOrder { get; init; }

    /// <summary>The size of the change and the questions, in bytes.</summary>
    public int Size => Change.Body.Length + (ReadQueries?.SizeHint ?? 0);

    /// <summary>Holds <see cref="After"/> plus one, because a field with 0 is not written.</summary>
    [Field(6)]
    private long AfterPlusOne { get => After + 1 ?? 0; init => After = value == 0 ? null : value - 1; }
}

/// <summary>A proposer's answer to a <see cref="Proposal"/>.</summary>
/// <param name="Id">The identity of the change. Its session names the node that receives the answer.</param>
/// <param name="Status">The outcome.</param>
/// <param name="Result">The result of the change.</param>
/// <param name="Leader">For <see cref="ProposalStatus.NotLeader"/>: the node to resend the change to, if one is known.</param>
/// <param name="Delta">
/// The chosen value, as a delta from the client's value, or null. Only the answer to a read (an empty change) may carry the whole value. Other answers carry
/// a delta only if recent batches are enough to bring the client up to date.
/// </param>
/// <param name="Ballot">The ballot in which the value was chosen.</param>
/// <param name="Serial">The serial of the value that the change's round chose, if there was such a round and the client uses serials.</param>
[WireMessage]
internal sealed partial record ProposalAnswer(
    [Inline] ChangeId Id,
    [Field(3, IsRequired = true, Max = (long)ProposalStatus.Forgotten)] ProposalStatus Status,
    [Field(4)] ReadOnlyMemory<byte> Result = default,
    [Field(5)] NodeInstance Leader = default,
    [Field(6)] ValueDelta? Delta = null,
    [Field(7, When = nameof(ProposalAnswer.Delta))] Ballot Ballot = default,
    [Field(8, Max = long.MaxValue - 1)] long Serial = Proposal.NoSerial)
{
    /// <summary>The answers to <see cref="Proposal.ReadQueries"/>.</summary>
    [Field(40)]
    public ReadQueryResults? QueryResults { get; init; }

    /// <summary>The <see cref="IRegisterState.Height"/> of the chosen value, in a register whose clients keep no value. Otherwise 0.</summary>
    [Field(41)]
    public long Height { get; init; }
}
