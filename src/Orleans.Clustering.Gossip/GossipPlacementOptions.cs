namespace Orleans.Clustering.Gossip;

/// <summary>The options of <c>AddGossipPlacement</c>.</summary>
public sealed class GossipPlacementOptions
{
    /// <summary>The largest number of grains that this silo migrates away in a second, at least 1. Default: 1000.</summary>
    public int MaxMovesPerSecond { get; set; } = 1000;

    /// <summary>
    /// Whether the silo drains before it stops, so that its grains need not read their state again. The drain gets the first half of the host's
    /// <c>ShutdownTimeout</c>. Orleans then deactivates the remaining grains as usual. Default: false.
    /// </summary>
    public bool DrainOnStop { get; set; }

    /// <summary>How long a silent silo may hold up an order or a stop. Tests on busy machines raise it.</summary>
    internal TimeSpan ConfirmationTimeout { get; set; } = TimeSpan.FromSeconds(2);
}
