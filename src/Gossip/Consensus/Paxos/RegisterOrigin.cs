using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Identifies a register (a value that voters agree on) and its voters, so that nodes can find it. The membership table stores one such record, for the
/// register that holds the locks.
/// </summary>
/// <param name="HistoryId">The register.</param>
/// <param name="Configuration">Its voters, as far as they are known.</param>
[WireMessage]
internal sealed partial record RegisterOrigin([Field(1, IsRequired = true)] HistoryId HistoryId, [Field(2)] Configuration Configuration)
{
    /// <summary>The epoch that a new register starts in.</summary>
    public const int FirstEpoch = 1;

    /// <summary>Whether <see cref="Configuration"/> lists the voters that the register was created with. They all start with the same empty state.</summary>
    public bool HasInitialVoters => HistoryId.Ordinal == 0 && Configuration.Epoch == FirstEpoch;

    /// <summary>Describes a new register with the given first voters.</summary>
    public static RegisterOrigin Create(Guid incarnation, IEnumerable<AcceptorId> voters) =>
        new(new HistoryId(incarnation, Guid.Empty, 0), Configuration.Of(FirstEpoch, voters));

    /// <summary>Creates the value that the first voters start with.</summary>
    public RegisterValue CreateInitialValue(IRegisterState empty) => new()
    {
        HistoryId = HistoryId,
        Configuration = Configuration,
        Position = Position.Origin(Configuration.Acceptors),
        Sessions = Sessions.None,
        State = empty,
    };
}
