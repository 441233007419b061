namespace Orleans.Clustering.Gossip;

/// <summary>The options of <c>AddGossipPlacement</c>.</summary>
public sealed class GossipPlacementOptions
{
    /// <summary>The largest number of grains that a drain migrates or deactivates in a second, at least 1. Default: 1000.</summary>
    public int MaxMovesPerSecond { get; set; } = 1000;

    /// <summary>
    /// Whether the silo drains before it stops, if it has grains that ask for a migration (see <see cref="ShouldMigrate"/>). That takes at most the first half
    /// of the host's <c>ShutdownTimeout</c>, before any hosted service stops. Without such grains, the stop is Orleans' own. Default: false.
    /// </summary>
    public bool DrainOnStop { get; set; }

    /// <summary>
    /// Chooses what a drain does with the grains of a class: true migrates them, and false deactivates them. With null, they migrate only if the class
    /// implements <see cref="IGrainMigrationParticipant"/>. A state that would not arrive whole is never sent, and <c>[Immovable]</c> grains always stay.
    /// The function is called once for each class. Default: none.
    /// </summary>
    /// <remarks>
    /// A migration carries the persistent state with its unsaved changes, and does not read the storage again. Fields and timers start anew. The grain is
    /// activated without a call, so it has no <see cref="RequestContext"/>. Its old instance may be disposed only afterwards.
    /// </remarks>
    public Func<Type, bool?>? ShouldMigrate { get; set; }

    /// <summary>How long a silent silo may hold up an order or a stop. Tests on busy machines raise it.</summary>
    internal TimeSpan ConfirmationTimeout { get; set; } = TimeSpan.FromSeconds(2);
}
