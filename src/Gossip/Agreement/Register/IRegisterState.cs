namespace Gossip.Agreement;

/// <summary>
/// The application data in a register: an immutable state, and the functions that change it. Every acceptor runs these functions, so their result must depend
/// only on the state and the change. For example, a change that needs the current time must carry it.
/// </summary>
internal interface IRegisterState
{
    /// <summary>
    /// Applies a change. Must not throw, whatever the input. The behaviour of each kind of change must stay the same in all library versions, because
    /// acceptors on different versions apply the same batch. New behaviour needs a new kind of change.
    /// </summary>
    /// <param name="change">The encoded change.</param>
    /// <param name="result">
    /// The result of the change. It is stored to answer retries, so it should be small. A change whose result exceeds <see cref="Sessions.MaxSessionBytes"/>
    /// is never decided.
    /// </param>
    /// <returns>The new state, or this object when nothing changes.</returns>
    IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result);

    /// <summary>Encodes the whole state.</summary>
    ReadOnlyMemory<byte> Save();

    /// <summary>The version number of the state. It never decreases, and it increases with every change that users can observe.</summary>
    long Height { get; }

    /// <summary>Creates the change that copies this state into a successor: the new, empty register that replaces a lost one.</summary>
    /// <param name="above">
    /// The greatest <see cref="Height"/> that any reachable member saw in the lost register. The successor's height must be far above this number, because the
    /// lost register may have had later states that none of those members saw.
    /// </param>
    /// <returns>The change, or an empty buffer if there is nothing to copy.</returns>
    ReadOnlyMemory<byte> CreateSuccessorChange(long above);
}

/// <summary>Creates the states of one kind of register.</summary>
internal interface IRegisterFormat
{
    /// <summary>The state of a new register.</summary>
    IRegisterState Empty { get; }

    /// <summary>Decodes the result of <see cref="IRegisterState.Save"/>. Returns false for anything else, and never throws.</summary>
    bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state);
}
