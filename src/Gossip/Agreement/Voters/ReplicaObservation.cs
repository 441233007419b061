using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// One node's observation of another node's store, used to detect copied data directories. Each store counts how often it has been opened. If two processes
/// report the same count for the same store, one of them is using a copy.
/// </summary>
/// <param name="ReplicaId">The store.</param>
/// <param name="OpenCount">The highest open count that has been seen for the store.</param>
/// <param name="Generation">The generation of the process that reported that count.</param>
/// <param name="IsDuplicated">Whether a different process later reported the same or a lower count, which proves that there are two copies.</param>
[WireMessage]
internal readonly partial record struct ReplicaObservation(
    [Field(1)] Guid ReplicaId, [Field(2)] long OpenCount, [Field(3)] ulong Generation, [Field(4)] bool IsDuplicated = false)
{
    /// <summary>Combines this observation with a later one.</summary>
    public ReplicaObservation Merge(ReplicaObservation later) =>
        later.ReplicaId != ReplicaId ? later
        : later.OpenCount > OpenCount ? later with { IsDuplicated = IsDuplicated }
        : later.Generation != Generation ? this with { IsDuplicated = true }
        : this;

    /// <summary>
    /// Whether this observation shows that the given process must not vote with its store, because another copy of the store has been in use.
    /// </summary>
    public bool ProvesOutdated(Guid replicaId, long openCount, ulong generation) =>
        replicaId == ReplicaId && (IsDuplicated || OpenCount > openCount || (OpenCount == openCount && Generation != generation));
}
