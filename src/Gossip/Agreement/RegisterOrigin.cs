namespace Gossip.Agreement;

/// <summary>
/// An existing register that this node learned of from another source, such as a row of the table. It was created through another register, so it needs no
/// bootstrap.
/// </summary>
/// <param name="Lineage">The register.</param>
/// <param name="Configuration">Its voters, as far as they are known.</param>
internal sealed record RegisterOrigin(Lineage Lineage, Configuration Configuration)
{
    /// <summary>The epoch that a created register begins with.</summary>
    public const int FirstEpoch = 1;

    /// <summary>Whether these are the voters that the register was created with. All of them begin with the same empty state.</summary>
    public bool IsFirst => Lineage.Ordinal == 0 && Configuration.Epoch == FirstEpoch;

    /// <summary>Creates a register.</summary>
    public static RegisterOrigin Create(Guid incarnation, IEnumerable<AcceptorId> voters) =>
        new(new Lineage(incarnation, Guid.Empty, 0), Configuration.Of(FirstEpoch, voters));

    /// <summary>The value that the first voters begin with.</summary>
    public RegisterValue First(IRegisterState empty) => new()
    {
        Lineage = Lineage,
        Configuration = Configuration,
        Position = Position.Origin(Configuration.Acceptors),
        Sessions = Sessions.None,
        State = empty,
    };
}
