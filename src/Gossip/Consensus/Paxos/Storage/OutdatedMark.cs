using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Lets an operator open a directory despite <see cref="ReplicaIdentity.IsOutdated"/>, by creating a file. The start deletes the file, so it works once.
/// An option would stay set, and override later marks too.
/// </summary>
internal static class OutdatedMark
{
    public const string OverrideFile = "use-anyway";

    /// <summary>The folder of the lock store, inside the table's directory. It has a mark of its own.</summary>
    public const string LockStoreFolder = "coordination";

    /// <summary>Added to the open count of the copy that an operator has chosen, so that members take it for the newer one.</summary>
    public const long OverrideOpenings = 1_000_000;

    /// <summary>Passes the operator's file on to the lock store, deletes it, and returns whether there was one. The directory must be locked.</summary>
    public static bool TakeOverride(string directory)
    {
        var file = Path.Combine(directory, OverrideFile);
        if (!File.Exists(file))
        {
            return false;
        }

        var lockStore = Path.Combine(directory, LockStoreFolder);
        if (Directory.Exists(lockStore))
        {
            DurableFile.Write(lockStore, OverrideFile);
        }

        File.Delete(file);
        return true;
    }

    public static string DescribeRemedy() =>
        "Move this directory away and restart the node, which then fetches the data from the other members. "
        + $"If the other copy still runs with the same {nameof(GossipOptions.NodeId)}, give this node another one. "
        + $"{DataLossWarning.OfDirectory}. If the other copy is lost, see \"A directory is outdated\" in docs/orleans/recovery.md.";
}
