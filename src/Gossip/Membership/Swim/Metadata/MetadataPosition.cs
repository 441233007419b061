namespace Gossip.Swim;

/// <summary>
/// Describes how up to date a replica is. A replica is one node's copy of another node's metadata entries. Positions are ordered by floor, then by
/// version. A replica's position never moves back.
/// </summary>
/// <param name="Version">The timestamp up to which the replica has all entries, except those that newer entries have replaced.</param>
/// <param name="Floor">
/// The timestamp up to which deletions have been applied and their records (tombstones) removed. If it is above <paramref name="Version"/>, a snapshot of
/// all entries has begun to arrive, and the entries above the version are not confirmed yet.
/// </param>
internal readonly record struct MetadataPosition(ulong Version, ulong Floor);

/// <summary>The result of <see cref="MetadataSet.WriteDelta"/>.</summary>
internal enum DeltaWritten
{
    /// <summary>Nothing was written, because not even the header fits in the buffer.</summary>
    Nothing,

    /// <summary>Only the version was written. Either the reader already has all entries, or the next entry does not fit in the buffer.</summary>
    Advert,

    /// <summary>Some of the missing entries were written, and more remain.</summary>
    Partial,

    /// <summary>All remaining entries were written.</summary>
    Complete,
}

/// <summary>The result of <see cref="MetadataSet.Apply"/>.</summary>
internal enum DeltaOutcome
{
    /// <summary>The delta contained nothing new.</summary>
    Ignored,

    /// <summary>The delta was applied, and the position advanced.</summary>
    Applied,

    /// <summary>
    /// Earlier entries are missing. The newer entries of the delta were applied, but the position did not change. The caller should request the changes after
    /// <see cref="MetadataSet.Position"/>.
    /// </summary>
    Gap,

    /// <summary>The delta exceeds <see cref="MetadataLimits"/>, and nothing changed.</summary>
    Refused,
}
