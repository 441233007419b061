namespace Orleans.Clustering.Gossip;

/// <summary>How long a silo may stay silent before it is reported.</summary>
/// <param name="OfSilence">The time without further evidence, or null if such silence is left to Orleans.</param>
/// <param name="OfUnlisted">The time if the platform has deleted the silo. It may still run, and must have time to stop.</param>
internal sealed record DeathTimeouts(TimeSpan? OfSilence, TimeSpan OfUnlisted)
{
    /// <summary>Whether a test has set the time, which then counts while gossip calls the silo dead, whatever its ports do.</summary>
    public bool IgnoresPorts { get; init; }

    /// <summary>Whether the platform lists all nodes. The silence before a silo leaves that list then counts towards <see cref="OfUnlisted"/>.</summary>
    public bool HasList { get; init; }
}
