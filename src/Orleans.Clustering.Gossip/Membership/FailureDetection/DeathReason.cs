namespace Orleans.Clustering.Gossip;

/// <summary>Why a suspect is reported, or is not. These are the rows of "Dead silos" in docs/internals/silos.md, in their order.</summary>
internal enum DeathReason
{
    EndedAndUnlisted,
    Ended,
    LeftToOrleans,
    Accepting,
    ReporterMayBeCutOff,
    Unconfirmed,
    Waiting,
    SilentAndUnlisted,
    Silent,
}

/// <summary>What this silo tells Orleans of a suspect.</summary>
internal enum DeathReport
{
    None,

    /// <summary>One of the votes that Orleans needs.</summary>
    Vote,

    /// <summary>This silo declares the suspect dead, without other votes.</summary>
    Declaration,
}
