namespace Gossip.Paxos;

/// <summary>
/// The application data in a register: an immutable state, and the functions that change it. Every acceptor runs these functions, so their result must depend
/// only on the state and the change. For example, a change that needs the current time must carry it.
/// </summary>
internal interface IRegisterState
{
    /// <summary>The largest piece of a large state, in bytes.</summary>
    const int MaxPieceBytes = 16 * 1024 * 1024;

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

    /// <summary>Like <see cref="Apply"/>, but may leave work that no result depends on to <see cref="EndBatch"/>, which does it once for all changes.</summary>
    IRegisterState ApplyInBatch(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result) => Apply(change, out result);

    /// <summary>Finishes the deferred work of a batch. The result equals that of calling <see cref="Apply"/> for each change.</summary>
    IRegisterState EndBatch() => this;

    /// <summary>Encodes the whole state, which must not be large.</summary>
    ReadOnlyMemory<byte> Save();

    /// <summary>The version number of the state. It never decreases, and it increases with every change that users can observe.</summary>
    long Height { get; }

    /// <summary>A number that rises with each change, and with each edit within one. Differences estimate the work of a replay. It is not stored.</summary>
    long Steps => Height;

    /// <summary>Creates the change that copies this state into a successor: the new, empty register that replaces a lost one.</summary>
    /// <param name="above">
    /// The greatest <see cref="Height"/> that any reachable member saw in the lost register. The successor's height must be far above this number, because the
    /// lost register may have had later states that none of those members saw.
    /// </param>
    /// <returns>The change, or an empty buffer if there is nothing to copy.</returns>
    ReadOnlyMemory<byte> CreateSuccessorChange(long above);

    /// <summary>The number of batches that a <see cref="BatchHistory"/> keeps. The default covers a few seconds of a busy register.</summary>
    int HistoryCapacity => BatchHistory.UsualCapacity;

    /// <summary>The least <see cref="ReplicaIdentity.Version"/> of a directory with this state. It keeps away the releases that cannot read it.</summary>
    int DirectoryVersion => ReplicaIdentity.SmallVersion;

    /// <summary>Whether the state may exceed a frame, so that it is sent and stored only in pieces. The members below are for such states.</summary>
    bool IsLarge => false;

    /// <summary>
    /// Encodes the pieces that turn another state of the same format, such as the empty one, into this large state. Each is encoded only when it is enumerated.
    /// Their number follows the difference between the states. If both are the same object, there are none.
    /// </summary>
    IEnumerable<byte[]> PiecesSince(IRegisterState basis) => throw new NotSupportedException();

    /// <summary>
    /// Applies the next piece. Returns null if it is malformed, and never throws. The result is large only after the last piece, and until then is of no use
    /// except for the next piece.
    /// </summary>
    IRegisterState? WithPiece(ReadOnlySpan<byte> piece) => null;

    /// <summary>Creates the state that <see cref="CreateSuccessorChange"/> would lead to. No change can hold a large state.</summary>
    IRegisterState CreateSuccessor(long above) => throw new NotSupportedException();
}

/// <summary>Creates the states of one kind of register.</summary>
internal interface IRegisterFormat
{
    /// <summary>The state of a new register.</summary>
    IRegisterState Empty { get; }

    /// <summary>Decodes the result of <see cref="IRegisterState.Save"/>. Returns false for anything else, and never throws.</summary>
    bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state);
}
