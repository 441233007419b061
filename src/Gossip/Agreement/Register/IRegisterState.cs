namespace Gossip.Agreement;

/// <summary>
/// The user data of a register: an immutable state with functions that change it. Every acceptor runs them, so the result must depend only on the
/// state and the change. For example, a time must be a part of the change.
/// </summary>
internal interface IRegisterState
{
    /// <summary>
    /// Applies a change. It must not throw for any bytes. Its result for a kind of change must stay the same in all versions, because acceptors of
    /// several versions apply the same batch. New behaviour is a new kind of change.
    /// </summary>
    /// <param name="change">The encoded change.</param>
    /// <param name="result">
    /// The result. It is kept for repeated requests, and should be small: a result above <see cref="Sessions.MaxSessionBytes"/> is never decided.
    /// </param>
    /// <returns>The new state, or this object when nothing changes.</returns>
    IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result);

    /// <summary>Encodes the whole state.</summary>
    ReadOnlyMemory<byte> Save();

    /// <summary>A number that never falls, and rises with every change that users can observe.</summary>
    long Height { get; }

    /// <summary>Creates the change that copies this state into the empty state of a successor.</summary>
    /// <param name="above">
    /// The greatest height that a reachable member saw in the lost register. The new height must be far above it, because there may have been later states.
    /// </param>
    /// <returns>The change. Empty for none.</returns>
    ReadOnlyMemory<byte> Succeed(long above);
}

/// <summary>Creates the states of one kind of register.</summary>
internal interface IRegisterFormat
{
    /// <summary>The state of a new register.</summary>
    IRegisterState Empty { get; }

    /// <summary>Decodes the result of <see cref="IRegisterState.Save"/>. Returns false for anything else, and never throws.</summary>
    bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state);
}
