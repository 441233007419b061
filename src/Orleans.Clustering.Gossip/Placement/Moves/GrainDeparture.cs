namespace Orleans.Clustering.Gossip;

/// <summary>
/// The end of an activation that this library has ordered. Before Orleans migrates a grain, it asks the <see cref="SiloPlacer"/> for a destination, and it
/// deactivates a grain that gets none. That question comes after the grain's last code has run, so the final decision falls there.
/// </summary>
internal abstract class GrainDeparture(LocalGrain grain, MoveOutcome outcome)
{
    /// <summary>What has become of the grain. It is final once the grain has deactivated.</summary>
    public MoveOutcome Outcome { get; protected set; } = outcome;

    protected LocalGrain Grain => grain;

    /// <summary>Tells the grain to leave. Returns false if it is leaving already.</summary>
    /// <param name="cancellationToken">The token that the grain's <c>OnDeactivateAsync</c> gets.</param>
    public bool TryBegin(CancellationToken cancellationToken)
    {
        if (!grain.TryClaim(this))
        {
            return false;
        }

        Begin(cancellationToken);
        return true;
    }

    /// <summary>Called when the grain has left this silo.</summary>
    public virtual void OnLeft()
    {
    }

    /// <summary>Gets the silo to which the grain migrates, or null. Call it in a turn of the grain.</summary>
    public abstract Task<SiloAddress?> ChooseDestinationAsync();

    protected abstract void Begin(CancellationToken cancellationToken);
}

/// <summary>Deactivates a grain, for the reason that a stop gives.</summary>
internal sealed class Deactivation(LocalGrain grain, MoveOutcome.Deactivated cause) : GrainDeparture(grain, cause)
{
    /// <summary>Orleans' own stop deactivates this many grains at once.</summary>
    public static readonly int AtOnce = Environment.ProcessorCount * 512;

    private static readonly DeactivationReason Reason = new(DeactivationReasonCode.ShuttingDown, "The grain is being moved off this silo.");

    /// <summary>Gives no destination. With the reason <c>ShuttingDown</c>, Orleans 10.4 would otherwise migrate a grain whose calls are waiting.</summary>
    public override Task<SiloAddress?> ChooseDestinationAsync() => Task.FromResult<SiloAddress?>(null);

    protected override void Begin(CancellationToken cancellationToken) => Grain.Context.Deactivate(Reason, cancellationToken);
}

/// <summary>Migrates a grain, if its state can still be sent after its last code has run.</summary>
internal sealed class Migration(LocalGrain grain, SiloAddress planned, MovePlanner planner, Func<SiloAddress, bool> hasFailedToReach)
    : GrainDeparture(grain, Failed)
{
    private static readonly MoveOutcome.Deactivated Failed = new(
        DeactivationCause.MigrationFailed, "its deactivation failed. Orleans has logged the cause");

    private static readonly MoveOutcome.Deactivated Lost = new(
        DeactivationCause.MigrationFailed, "it did not arrive at the destination silo, so its unsaved changes are lost. See Orleans' log");

    private SiloAddress? _destination;

    public SiloAddress Planned => planned;

    public override void OnLeft()
    {
        if (_destination is not null)
        {
            Outcome = hasFailedToReach(_destination) ? Lost : new MoveOutcome.Moved();
        }
    }

    public override async Task<SiloAddress?> ChooseDestinationAsync()
    {
        var state = planner.Inspect(Grain);
        var plan = await planner.PlanTransferAsync(Grain, state, planned).ConfigureAwait(true); // Orleans goes on in the grain's turn
        if (plan is MovePlan.Deactivate deactivate)
        {
            Outcome = deactivate.Cause;
            return null;
        }

        state.LeftBehind.ForEach(Grain.Context.ObservableLifecycle.RemoveMigrationParticipant);
        _destination = ((MovePlan.Migrate)plan).Destination;
        return _destination;
    }

    protected override void Begin(CancellationToken cancellationToken) => Grain.Context.Migrate(requestContext: null, cancellationToken);
}
