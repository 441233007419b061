using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>The contents of a data directory's identity file: which replica the directory holds, and which node owns it.</summary>
/// <param name="Version">The version of the file layout.</param>
/// <param name="ReplicaId">The identity of the replica, chosen at random when it was created.</param>
/// <param name="Node">The node that created the replica.</param>
/// <param name="OpenCount">The number of times that the replica has been opened. Of two copies, the one with the lower number is outdated.</param>
/// <param name="IsOutdated">Whether another copy of the replica has been in use. If so, this copy must not vote; see <see cref="OutdatedMark"/>.</param>
/// <param name="OpenToken">
/// A random value that is written each time the replica is opened. If a process later reads a different value, another process has taken over the replica.
/// </param>
/// <param name="Label">
/// The configured names of the node and its cluster. Null if the directory was written by a library version that did not store them.
/// </param>
[WireMessage]
internal sealed partial record ReplicaIdentity(
    [Field(1, IsRequired = true)] int Version,
    [Field(2)] Guid ReplicaId,
    [Field(3)] NodeId Node,
    [Field(4, IsSigned = true)] long OpenCount,
    [Field(5)] bool IsOutdated = false,
    [Field(6)] Guid OpenToken = default,
    [Inline] ReplicaLabel? Label = null)
{
    /// <summary>The layout with the whole checkpoint in one frame, which all library versions read.</summary>
    public const int SmallVersion = 1;

    /// <summary>The layout of a directory that has held a large value. See <see cref="FileList"/>.</summary>
    public const int LargeVersion = 2;

    /// <summary>The same layout, after the store has held events.</summary>
    public const int QueuesVersion = 3;

    /// <inheritdoc cref="PaxosSetup.ReplacesDamagedStorage"/>
    [Field(40)]
    public bool ReplacesDamaged { get; init; }

    public byte[] Encode() => WireEncoding.Encode(this, Write);
}
