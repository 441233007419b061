using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>How an operator lifts <see cref="StoreIdentity.IsOutdated"/>. A file does that once, where an option would stay set for the next mark.</summary>
internal static class OutdatedMark
{
    public const string OverrideFile = "use-anyway";

    /// <summary>Deletes the operator's file, and returns whether there was one. The directory must be locked.</summary>
    public static bool TakeOverride(string directory)
    {
        var file = Path.Combine(directory, OverrideFile);
        if (!File.Exists(file))
        {
            return false;
        }

        File.Delete(file);
        return true;
    }

    public static string DescribeRemedy(string directory) =>
        "Move this directory away, and start the node with an empty one. It then gets the data from the other members. "
        + $"If the other copy still runs and {nameof(GossipOptions.NodeId)} is set, change it too. {DataLoss.OfDirectory}. "
        + "To use this directory on purpose, stop the other copy for good, "
        + $"create the empty file '{Path.Combine(directory, OverrideFile)}', and start the node. Writes that the other copy has confirmed can then be lost.";
}
