namespace Gossip.Twins.Tests;

internal enum Harm
{
    LostSilo,
    VoteLeft,
    Accusation,
    GrainTwice,
    NotHealed,
    MessagesFail,
    JobsFail,
    CallsToSilent,
    ManyReads,

    /// <summary>The control has not started well, not done its jobs or not healed, so the scene shows nothing.</summary>
    BrokenControl,
}

internal enum Ruling
{
    Failure,

    /// <summary>A majority of the voters is lost.</summary>
    Excused,
}

/// <summary>A difference between the twins. Each is printed, and a <see cref="Ruling.Failure"/> fails the test.</summary>
internal sealed record Finding(Harm Harm, string Details, Ruling Ruling = Ruling.Failure)
{
    public override string ToString() => Ruling switch
    {
        Ruling.Excused => $"excused by a lost majority of voters: {Harm}: {Details}",
        _ => $"FAILURE: {Harm}: {Details}",
    };
}
