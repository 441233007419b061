namespace Gossip.Agreement;

/// <summary>The configured names of a node and its cluster. A directory stores them, because identities do not contain them.</summary>
/// <param name="ClusterName">The name of the cluster.</param>
/// <param name="ServiceId">The service of the cluster.</param>
/// <param name="Name">The configured name of the node, or an empty text.</param>
internal sealed record StoreLabel(string ClusterName, string ServiceId, string Name)
{
    /// <summary>Gets the label that replaces a directory's earlier label. It keeps the earlier name when the node has none.</summary>
    public StoreLabel After(StoreLabel? last) => Name.Length > 0 || last is null ? this : this with { Name = last.Name };
}
