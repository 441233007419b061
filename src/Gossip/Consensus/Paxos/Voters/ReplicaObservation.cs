using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// One node's observation of another node's storage, used to detect copied data directories. A directory counts how often it has been opened. If two processes
/// report the same count for the same replica id, one of them is using a copy.
/// </summary>
/// <param name="ReplicaId">The identity of the storage.</param>
/// <param name="OpenCount">The highest open count that has been seen for the storage.</param>
/// <param name="Generation">The generation of the process that reported that count.</param>
/// <param name="IsDuplicated">Whether a different process later reported the same or a lower count, which proves that there are two copies.</param>
[WireMessage]
internal readonly partial record struct ReplicaObservation(
    [Field(1)] Guid ReplicaId, [Field(2)] long OpenCount, [Field(3)] ulong Generation, [Field(4)] bool IsDuplicated = false)
{
    /// <summary>Combines this observation with a later one.</summary>
    public ReplicaObservation Merge(ReplicaObservation later)
    {
        if (later.ReplicaId != ReplicaId)
        {
            return later;
        }

        if (later.OpenCount > OpenCount)
        {
            return later with { IsDuplicated = IsDuplicated };
        }

        return later.Generation == Generation ? this : this with { IsDuplicated = true };
    }

    /// <summary>
    /// Whether this observation shows that the given process must not vote with its storage, because another copy of the storage has been in use.
    /// </summary>
    public bool ProvesOutdated(Guid replicaId, long openCount, ulong generation)
    {
        var wasOpenedElsewhere = OpenCount > openCount || (OpenCount == openCount && Generation != generation);
        return replicaId == ReplicaId && (IsDuplicated || wasOpenedElsewhere);
    }
}
