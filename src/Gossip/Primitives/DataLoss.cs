namespace Gossip.Primitives;

/// <summary>The text that follows every advice to remove, empty or replace a data directory.</summary>
internal static class DataLoss
{
    public const string OfDirectory =
        "A data directory holds its node's copy of the table, the locks and the store, with Orleans' reminders, subscriptions and grain state. "
        + "Data that no other node of the cluster has is lost with it, so keep the files until you have checked. "
        + "Any replica-N directories inside it belong to other nodes, and must stay";

    /// <summary>The remedy for a node that is left behind with a register of which it has no copy on a disk.</summary>
    public const string BeginAnew = $"Stop this node, remove its data directory, and start it again. {DataLoss.OfDirectory}.";

    /// <summary>The step before any choice between two groups of nodes.</summary>
    public const string CompareFirst = "Either side may have begun empty, so compare them with `gossip store list --seed ADDRESS`, and keep your data.";
}
