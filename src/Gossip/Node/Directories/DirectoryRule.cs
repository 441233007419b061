using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Node;

/// <summary>
/// Decides which data directory a node takes. The node's identity stays with the directory, because the address can change. For example, a pod gets a new
/// address at each restart. Pure (no I/O or clocks).
/// </summary>
internal static class DirectoryRule
{
    /// <summary>Chooses the node's own directory, or else the free one that the cluster needs most, or else a new one.</summary>
    /// <param name="options">The options of the node.</param>
    /// <param name="root">The full path of the configured directory.</param>
    /// <param name="existing">The result of <see cref="ReplicaDirectory.List"/>.</param>
    /// <exception cref="TableStoreException">The directory belongs to another cluster or node, or is damaged.</exception>
    public static ReplicaDirectory Choose(GossipOptions options, string root, List<ReplicaDirectory> existing)
    {
        existing.ForEach(directory => CheckCluster(options, directory, mayRename: options.AllowClusterRename));

        // A node's own directory is chosen even if it is in use. The node then runs twice, and its start fails.
        var chosen = existing.Find(directory => IsOwn(options, directory))
            ?? existing.Where(directory => !directory.IsInUse && MayTake(options, directory)).MaxBy(static directory => directory.Rank);
        if (chosen is not null)
        {
            return chosen.Error is { } error ? throw error : chosen;
        }

        if (existing.Count > 0 && !existing.Exists(static directory => directory.IsInUse))
        {
            throw OfAnotherNode(options, existing[0]);
        }

        // A new directory is for a further member of the running cluster. So the node must have that cluster's name, and a way to find it.
        foreach (var directory in existing.Where(static directory => directory.IsInUse))
        {
            CheckCluster(options, directory, mayRename: false);
            if (directory is { HasStorage: true, Metadata: null })
            {
                // A directory of 0.1 or 0.2 does not say whose it is, so this may be its node's restart.
                throw DirectoryLock.InUse(directory.Path);
            }

            var hasConfiguredAddress = options.BindAddress is not null || options.WebOnly;
            if (directory.HasTable && options.GuessesSeeds() && hasConfiguredAddress)
            {
                throw new TableStoreException(
                    TableStoreFailure.InUse,
                    $"Another process uses the data directory '{directory.Path}'. Stop that process, or give each node a directory of its own. "
                    + $"To run this node as an additional replica, set {nameof(GossipOptions.Seeds)}, so that it finds the other one.");
            }
        }

        return ReplicaDirectory.At(root, Enumerable.Range(1, existing.Count + 1).Except(existing.Select(static directory => directory.Number)).First());
    }

    /// <summary>Gets the options that are stored in the data directory. The node id is included only if it is a name, not a UUID.</summary>
    public static ReplicaLabel CreateLabel(GossipOptions options) => new(options.ClusterName, options.ServiceId, NameOf(options) ?? "");

    /// <summary>Gets the bind address if it has a fixed port, and so identifies the node among the replicas on its machine. Otherwise empty.</summary>
    public static string GetFixedAddress(GossipOptions options) => options.BindAddress is { } bind && GossipAddress.ParseBind(bind).Port != 0 ? bind : "";

    private static string? NameOf(GossipOptions options) => options.NodeId is { } id && !NodeId.TryParse(id, null, out _) ? id : null;

    private static bool IsOwn(GossipOptions options, ReplicaDirectory directory)
    {
        if (NameOf(options) is { } name)
        {
            return directory.Identity?.Label?.Name == name;
        }

        if (options.NodeId is { } id)
        {
            return directory.Identity?.Node == NodeId.Parse(id);
        }

        return directory.Metadata is { Address.Length: > 0 } metadata && metadata.Address == GetFixedAddress(options);
    }

    /// <summary>Whether a node may take a directory that is not known as its own. A node with a name may take one that stores no name.</summary>
    private static bool MayTake(GossipOptions options, ReplicaDirectory directory)
    {
        if (options.NodeId is null || directory.Identity is not { } stored)
        {
            return true;
        }

        return NameOf(options) is not null && stored.Label is not { Name.Length: > 0 };
    }

    private static void CheckCluster(GossipOptions options, ReplicaDirectory directory, bool mayRename)
    {
        if (directory.Identity?.Label is not { } stored)
        {
            return;
        }

        var hasOtherName = stored.ClusterName != options.ClusterName;
        if (stored.ServiceId != options.ServiceId)
        {
            var hint = hasOtherName
                ? $"Its {nameof(GossipOptions.ClusterName)} differs too: it is '{UntrustedText.Clean(stored.ClusterName, UntrustedText.MaxQuoted)}', "
                    + $"and this node's is '{options.ClusterName}'. "
                : "";
            throw OfAnotherCluster(directory, nameof(GossipOptions.ServiceId), stored.ServiceId, options.ServiceId, hint);
        }

        if (hasOtherName && !mayRename)
        {
            var hint = options.AllowClusterRename
                ? "To move the data to the new name, first stop the nodes that still run under the old one. "
                : $"To move the data to the new name, stop all nodes, and start them with {nameof(GossipOptions.AllowClusterRename)}. ";
            throw OfAnotherCluster(directory, $"{nameof(GossipOptions.ClusterName)} (in Orleans: ClusterId)", stored.ClusterName, options.ClusterName, hint);
        }
    }

    private static TableStoreException OfAnotherCluster(ReplicaDirectory directory, string option, string storedValue, string configuredValue, string hint)
    {
        storedValue = UntrustedText.Clean(storedValue, UntrustedText.MaxQuoted);
        return new TableStoreException(
            TableStoreFailure.OfAnotherCluster,
            $"The data directory '{directory.Path}' belongs to another cluster: its {option} is '{storedValue}', and this node's is '{configuredValue}'. Set "
            + $"that option to '{storedValue}' to keep using the data. {hint}For a separate, empty cluster, use an empty directory. "
            + $"{DataLossWarning.OfDirectory}.");
    }

    private static TableStoreException OfAnotherNode(GossipOptions options, ReplicaDirectory directory) => new(
        TableStoreFailure.OfAnotherNode,
        $"The data directory '{directory.Path}' belongs to node "
        + (directory.Identity!.Label is { Name: { Length: > 0 } name } ? $"'{UntrustedText.Clean(name, UntrustedText.MaxQuoted)}'" : directory.Identity.Node)
        + $", but {nameof(GossipOptions.NodeId)} is '{options.NodeId}'. If this node owns the directory, leave {nameof(GossipOptions.NodeId)} unset. "
        + $"If this node is an additional replica, start the owner first. If the directory was copied, use an empty one. {DataLossWarning.OfDirectory}. "
        + DirectoryLock.SharedVolumeAdvice);
}
