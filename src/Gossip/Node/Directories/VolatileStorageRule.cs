namespace Gossip.Node;

/// <summary>Decides when storage that will not last is refused.</summary>
internal static class VolatileStorageRule
{
    /// <summary>Whether the node checks its directory, and refuses entries without one. On loopback, first programs and tests use what they find.</summary>
    public static bool GuardsStorage(GossipOptions options) => MustKeepData(options) && options.IsBeyondLoopback();

    /// <summary>Says why a feature that exists to keep data cannot start, or returns null. That holds on loopback too.</summary>
    /// <param name="options">The node's options.</param>
    /// <param name="data">Names the feature's data.</param>
    public static string? Validate(GossipOptions options, string data) => MustKeepData(options) && options.Table?.DataDirectory is null
        ? $"This node has no data directory, so {data} could be lost when all nodes stop. Set Gossip:Table:DataDirectory. "
            + "If other nodes have directories, set Gossip:Table:Votes to false instead. If the data may be lost, set Gossip:Table:AcceptLoss to true."
        : null;

    /// <summary>A cluster on an in-memory network is a test, and ends with its process.</summary>
    private static bool MustKeepData(GossipOptions options) => options is { Client: false, Table: { Votes: true, AcceptLoss: false } } && !options.IsInMemory;
}
