namespace Gossip.Agreement;

/// <summary>Asks a member for its copy of a lost register. Any member answers, voter or not.</summary>
/// <param name="WantsValue">Whether to send the value itself.</param>
internal sealed record RegisterCopyRequest(bool WantsValue) : AcceptorRequest;

/// <summary>A member's copy of a register.</summary>
/// <param name="Register">The epoch of the copy. The default value when there is none.</param>
/// <param name="Accepted">The ballot in which it was accepted or chosen. None for the first value of an epoch.</param>
/// <param name="Position">The position of the copy. Nowhere when there is none.</param>
/// <param name="Height">The greatest height (version number) of the state that the member ever saw. See <see cref="IRegisterState.Height"/>.</param>
/// <param name="Age">The time since the member got the copy, or since its restart.</param>
/// <param name="Configuration">The latest acceptors that the member knows.</param>
/// <param name="Value">The value, if it was requested.</param>
internal sealed record RegisterCopy(
    RegisterId Register, Ballot Accepted, Position Position, long Height, TimeSpan Age, Configuration? Configuration, RegisterValue? Value) : AcceptorReply
{
    /// <summary>
    /// The rank of the copy. A higher one is later. As in phase 1: once a value is chosen, every value accepted later in that epoch is based on it. The
    /// revision alone cannot order copies, because attempts that were never chosen raise it, too.
    /// </summary>
    public (long Epoch, Ballot Ballot, long Revision) Rank => (Register.Epoch, Accepted, Position.Revision);
}
