namespace Gossip.Primitives;

/// <summary>The text that follows every advice to remove, empty or replace a data directory.</summary>
internal static class DataLossWarning
{
    public const string OfDirectory =
        "Keep the old files: they may hold the only copy of reminders, grain state or store entries. "
        + "Any replica-N subfolders belong to other nodes, and must stay";

    /// <summary>The remedy for a node that is left behind with a register of which it has no copy on a disk.</summary>
    public const string BeginAnew = $"Stop this node, remove its data directory, and start it again. {DataLossWarning.OfDirectory}.";

    /// <summary>The step before any choice between two groups of nodes.</summary>
    public const string CompareFirst = "Either side may be new and empty, so first compare them with `gossip store list --seed ADDRESS`.";
}
