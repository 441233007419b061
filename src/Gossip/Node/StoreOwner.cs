using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Node;

/// <summary>
/// Gets the identity of the node from its data directory. The identity stays with the directory, because the address can change. For example, a pod
/// gets a new address at each restart.
/// </summary>
internal static class StoreOwner
{
    /// <summary>Gets the identity stored in the data directory. Returns null if there is no data directory, or if the directory is new.</summary>
    /// <exception cref="TableStoreException">The directory belongs to another cluster or node, or cannot be read.</exception>
    public static NodeId? Find(GossipOptions options)
    {
        if (options is not { Client: false, Table.DataDirectory: { } path } || StoreDirectory.PeekIdentity(path) is not { } stored)
        {
            return null;
        }

        var label = CreateLabel(options);
        if (stored.Label is { } storedLabel && (storedLabel.ClusterName, storedLabel.ServiceId) != (label.ClusterName, label.ServiceId))
        {
            var (option, storedValue, configuredValue) = storedLabel.ClusterName != label.ClusterName
                ? ($"{nameof(GossipOptions.ClusterName)} (in Orleans: ClusterId)", storedLabel.ClusterName, label.ClusterName)
                : (nameof(GossipOptions.ServiceId), storedLabel.ServiceId, label.ServiceId);
            storedValue = UntrustedText.Clean(storedValue, UntrustedText.MaxQuoted);
            throw new TableStoreException(
                TableStoreFailure.OfAnotherCluster,
                $"The data directory '{path}' belongs to another cluster: its {option} is '{storedValue}', and this node's is '{configuredValue}'. "
                + $"Set that option to '{storedValue}' to keep using that directory's table, or give this node an empty directory. {DataLoss.OfDirectory}.");
        }

        return options.NodeId is not { } id || BelongsTo(stored, id, label) ? stored.Node : throw new TableStoreException(
            TableStoreFailure.OfAnotherNode,
            $"The data directory '{path}' belongs to node "
            + $"{(stored.Label is { Name: { Length: > 0 } name } ? $"'{UntrustedText.Clean(name, UntrustedText.MaxQuoted)}'" : stored.Node)}, "
            + $"but {nameof(GossipOptions.NodeId)} is '{id}'. If the directory was copied, give this node an empty one, "
            + $"because otherwise two nodes would vote as one. If it is this node's own directory, leave {nameof(GossipOptions.NodeId)} out: "
            + $"the directory stores the identity. {DataLoss.OfDirectory}.");
    }

    /// <summary>Gets the options that are stored in the data directory. The node id is included only if it is a name, not a UUID.</summary>
    public static StoreLabel CreateLabel(GossipOptions options) =>
        new(options.ClusterName, options.ServiceId, options.NodeId is { } id && !NodeId.TryParse(id, null, out _) ? id : "");

    /// <summary>Whether the directory belongs to the node with the given id. If the id is a name, it also matches a directory that stores no name.</summary>
    private static bool BelongsTo(StoreIdentity stored, string id, StoreLabel label) =>
        label.Name.Length > 0 ? stored.Label is not { Name: { Length: > 0 } name } || name == label.Name : stored.Node == NodeId.Parse(id);
}
