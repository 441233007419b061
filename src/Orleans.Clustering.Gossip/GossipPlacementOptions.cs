namespace Orleans.Clustering.Gossip;

/// <summary>The options of <c>AddGossipPlacement</c>.</summary>
public sealed class GossipPlacementOptions
{
    /// <summary>The largest number of grains that a drain migrates or deactivates in a second, at least 1. Default: 1000.</summary>
    public int MaxMovesPerSecond { get; set; } = 1000;

    /// <summary>
    /// Whether the silo migrates grains before it stops, so that they need not read their state again. That takes at most the first half of the host's
    /// <c>ShutdownTimeout</c>, after <c>ApplicationStopping</c>. Grains that save when they are deactivated do not wait for it. Default: false.
    /// </summary>
    public bool DrainOnStop { get; set; }

    /// <summary>
    /// Chooses what a drain does with the grains of a class: true migrates them, and false deactivates them. With null, they migrate only if the class
    /// implements <see cref="IGrainMigrationParticipant"/>, or is nothing but its stored state. A state that would not arrive whole is never sent, and
    /// <c>[Immovable]</c> grains always stay. The function is called once for each class. Default: none.
    /// </summary>
    /// <remarks>
    /// A migrated grain is activated without a call, so it has no <see cref="RequestContext"/>. Its old instance may be disposed only afterwards.
    /// </remarks>
    public Func<Type, bool?>? ShouldMigrate { get; set; }

    /// <summary>How long a silent silo may hold up an order or a stop. Tests on busy machines raise it.</summary>
    internal TimeSpan ConfirmationTimeout { get; set; } = TimeSpan.FromSeconds(2);
}
