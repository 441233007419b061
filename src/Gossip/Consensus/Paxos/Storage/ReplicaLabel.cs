using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>The configured names of a node and its cluster. A data directory stores them, because they cannot be recovered from the node id.</summary>
/// <param name="ClusterName">The name of the cluster.</param>
/// <param name="ServiceId">The service id of the cluster.</param>
/// <param name="Name">The configured name of the node, or an empty string.</param>
internal sealed record ReplicaLabel(
    [Field(7, MaxBytes = ReplicaLabel.MaxTextBytes, AllowsInvalidText = true, IsRequired = true)] string ClusterName,
    [Field(8, MaxBytes = ReplicaLabel.MaxTextBytes, AllowsInvalidText = true)] string ServiceId,
    [Field(9, MaxBytes = ReplicaLabel.MaxTextBytes, AllowsInvalidText = true)] string Name)
{
    public const int MaxTextBytes = 1024;

    /// <summary>Gets the label that replaces a directory's earlier label. If this label has no node name, the earlier name is kept.</summary>
    public ReplicaLabel MergeWith(ReplicaLabel? previous) => Name.Length > 0 || previous is null ? this : this with { Name = previous.Name };
}
