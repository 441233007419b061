namespace Orleans.Clustering.Gossip;

/// <summary>The options of <c>AddGossipPlacement</c>.</summary>
public sealed class GossipPlacementOptions
{
    /// <summary>The largest number of grains that a drain migrates or deactivates in a second, at least 1. Default: 1000.</summary>
    public int MaxMovesPerSecond { get; set; } = 1000;

    /// <summary>
    /// Whether a stopping silo first migrates the grains that ask for it (see <see cref="ShouldMigrate"/>). All other grains are left to Orleans' stop.
    /// Default: false.
    /// </summary>
    /// <remarks>
    /// The other grains save only afterwards, so also set <see cref="DrainOnStopTimeout"/>. The silo serves and stays ready while it drains.
    /// The drain comes before each <c>StopAsync</c>, but after the <c>StoppingAsync</c> of services that were registered later.
    /// </remarks>
    public bool DrainOnStop { get; set; }

    /// <summary>
    /// The time after <c>ApplicationStopping</c> at which <see cref="DrainOnStop"/> ends. It must be positive. Grains that have not migrated by then are
    /// deactivated. Default: null, for 3 s.
    /// </summary>
    /// <remarks>
    /// Leave enough of the platform's grace period for the other grains to save. 3 s suits Docker's default of 10 s, and 10 s suits Kubernetes' 30 s.
    /// A drain never takes more than half of what is left of <c>ShutdownTimeout</c>.
    /// </remarks>
    public TimeSpan? DrainOnStopTimeout { get; set; }

    /// <summary>
    /// Chooses what a drain does with the grains of a class: true migrates them, and false deactivates them. With null, they migrate only if the class
    /// or a base class implements <see cref="IGrainMigrationParticipant"/>. A state that would not arrive whole is never sent, and <c>[Immovable]</c>
    /// grains always stay. The function is called once for each class. Default: none.
    /// </summary>
    /// <remarks>
    /// A migration carries the persistent state with its unsaved changes, and does not read the storage again. Fields and timers are reset. The grain is
    /// activated without a call, so it has no <see cref="RequestContext"/>. Its old instance may be disposed only afterwards.
    /// Orleans' own stop migrates the grains that have waiting calls, whatever this function returns.
    /// </remarks>
    public Func<Type, bool?>? ShouldMigrate { get; set; }

    /// <summary>How long a silent silo may hold up an order or a stop. Tests on busy machines raise it.</summary>
    internal TimeSpan ConfirmationTimeout { get; set; } = TimeSpan.FromSeconds(2);
}
