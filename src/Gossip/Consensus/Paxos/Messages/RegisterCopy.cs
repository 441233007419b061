using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Asks a member for its copy of a lost register. Every member answers, whether or not it is a voter.</summary>
/// <param name="WantsValue">Whether to send the value itself.</param>
[WireKind(6)]
internal sealed record RegisterCopyRequest([Field(11)] bool WantsValue) : AcceptorRequest;

/// <summary>A member's copy of a register.</summary>
/// <param name="Register">The epoch of the copy. The default value if the member has no copy.</param>
/// <param name="Accepted">The ballot in which the copy was accepted or chosen. None for the first value of an epoch.</param>
/// <param name="Position">The position of the copy. <see cref="Position.None"/> if the member has no copy.</param>
/// <param name="Height">The greatest height (version number) of the state that the member has ever seen. See <see cref="IRegisterState.Height"/>.</param>
/// <param name="Age">The time since the member got the copy, or since its restart.</param>
/// <param name="Configuration">The latest list of voters that the member knows.</param>
/// <param name="Value">The value, if it was requested.</param>
[WireKind(25, Order = [2, 3, 6, 8, 14, 15, 12, 10])]
internal sealed record RegisterCopy(
    [Inline] RegisterId Register,
    [Field(6)] Ballot Accepted,
    [Field(8)] Position Position,
    [Field(14)] long Height,
    [Field(15)] TimeSpan Age,
    [Field(12)] Configuration? Configuration,
    [Field(10)] RegisterValue? Value) : AcceptorReply
{
    /// <summary>The plan for a new register to which the member consents, or empty. See <see cref="BootstrapConsent"/>.</summary>
    [Field(45, IsOptional = true)]
    public Guid Consent { get; init; }

    /// <summary>
    /// For a copy of an earlier register, which names no <see cref="Register"/>: the number of registers between that one and the lost one.
    /// </summary>
    [Field(46)]
    public int Remoteness { get; init; }

    /// <summary>Whether the member is about to stop.</summary>
    [Field(47)]
    public bool IsLeaving { get; init; }

    /// <summary>
    /// The sort key of the copy: a higher rank means a later copy. Within an epoch, copies are ordered by ballot, as in Paxos phase 1, because every value
    /// accepted in a higher ballot builds on any value already chosen. The revision alone is not enough, because proposals that were never chosen also raise
    /// it.
    /// </summary>
    public (long Epoch, bool Exists, int Nearness, Ballot Ballot, long Revision) Rank =>
        (Register.Epoch, Position != Position.None, -Remoteness, Accepted, Position.Revision);
}
