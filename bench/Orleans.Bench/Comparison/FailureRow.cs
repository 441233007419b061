namespace Orleans.Bench.Comparison;

internal enum Failure
{
    /// <summary>The process is killed, and its machine refuses connections.</summary>
    Kill,

    /// <summary>The process is killed, and its address stops answering a moment later.</summary>
    Container,

    /// <summary>The process stands still for good, and its machine accepts connections.</summary>
    Pause,

    /// <summary>The machine vanishes, and closes no connection.</summary>
    LostHost,
}

/// <summary>A failure of one silo, and the clusters that suffer it.</summary>
internal sealed record FailureRow(Failure Failure)
{
    /// <summary>Whether our silos keep their table in Redis, and call <c>AddGossip()</c>.</summary>
    public bool KeepsRedis { get; init; }

    /// <summary>Whether the peer turns off Orleans' <c>EnableConnectionLivenessCheck</c>. Ours do too, unless they have death votes.</summary>
    public bool IgnoresConnections { get; init; }

    /// <summary>Whether our silos have the <c>DeathVotes</c> that the manual recommends.</summary>
    public bool HasDeathVotes { get; init; }
}
