using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Reads the identity file of a data directory, and refuses a directory that this node must not use.</summary>
internal static class IdentityFile
{
    public const string Name = "identity";

    /// <summary>Returns null if the directory holds no replica yet.</summary>
    public static ReplicaIdentity? Read(string path)
    {
        var bytes = DurableFile.ReadIfExists(Path.Combine(path, Name));
        if (bytes is null)
        {
            if (File.Exists(Path.Combine(path, StorageDirectory.CheckpointName)))
            {
                throw StorageErrors.Damaged(path, Name, "is missing, but the other files exist");
            }

            return null;
        }

        if (!LogFrame.TryRead(bytes, out _, out var payload) || !ReplicaIdentity.TryRead(payload, out var identity))
        {
            throw StorageErrors.Damaged(path, Name, "cannot be read");
        }

        if (identity.Version > ReplicaIdentity.QueuesVersion)
        {
            throw new TableStoreException(
                TableStoreFailure.TooNew,
                $"The data directory '{path}' was written by a newer version of this library. Run that version, or give the node an empty directory. "
                + $"{DataLossWarning.OfDirectory}.");
        }

        return identity;
    }

    /// <summary>Gets the identity with which a node opens a directory that it has locked. The caller writes that identity.</summary>
    public static ReplicaIdentity ReadOrCreate(string path, NodeId node, Guid newId, out bool isOverridden)
    {
        var identity = Read(path) ?? new ReplicaIdentity(ReplicaIdentity.SmallVersion, newId, node, OpenCount: 0);
        if (identity.Node != node)
        {
            throw new TableStoreException(
                TableStoreFailure.OfAnotherNode,
                $"The data directory '{path}' belongs to node {identity.Node}, but this is node {node}. Give each node its own directory.");
        }

        isOverridden = OutdatedMark.TakeOverride(path);
        if (identity.IsOutdated && !isOverridden)
        {
            throw new TableStoreException(
                TableStoreFailure.Superseded,
                $"The data directory '{path}' is outdated: another copy of it has been used since. "
                + OutdatedMark.DescribeRemedy());
        }

        return identity with { IsOutdated = false };
    }
}
