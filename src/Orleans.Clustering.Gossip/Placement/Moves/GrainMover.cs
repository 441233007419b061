namespace Orleans.Clustering.Gossip;

/// <summary>Migrates or deactivates one grain of this silo, at a moment when that fails none of its calls. Thread-safe.</summary>
internal sealed class GrainMover(
    MovePlanner planner, GrainClasses classes, MoveRateLimiter pace, AddressCacheInvalidator recall, AddressCaches caches, StoppingSilos stopping,
    ISiloStatusOracle status)
{
    private static readonly MoveOutcome.Stayed Busy = new(StayReason.Busy, "it was continuously busy with calls");
    private static readonly MoveOutcome.Stayed DestinationStops = new(StayReason.Busy, "the destination silo began to shut down");
    private static readonly MoveOutcome.Stayed CannotMigrate = new(StayReason.Immovable, "it cannot migrate");

    private readonly MoveLimiter _gate = new();

    /// <summary>Completes when the other silos have forgotten the addresses of the grains that were deactivated so far.</summary>
    public Task Settled => recall.Answered;

    public bool MovesAlone(LocalGrain grain) => classes.Of(grain) is { HasActivationCode: true, Migrates: true };

    public async Task<MoveOutcome> TryMoveAsync(LocalGrain grain, bool mayDeactivate, CancellationToken cancellationToken)
    {
        // Grains that cannot leave must not use up the rate.
        if (grain.IsBusy)
        {
            return await planner.ValidateAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false) ?? Busy;
        }

        return await planner.PlanAsync(grain, cancellationToken).ConfigureAwait(false) switch
        {
            MovePlan.Stay stay => stay.Reason,
            MovePlan.Migrate migrate => await MigrateAsync(grain, migrate, cancellationToken).ConfigureAwait(false),
            MovePlan.Deactivate deactivate when mayDeactivate =>
                await DepartAsync(grain, new Deactivation(grain, deactivate.Cause), MoveLimiter.ForDeactivation, cancellationToken).ConfigureAwait(false),
            _ => CannotMigrate,
        };
    }

    /// <summary>Waits for the end of a departure that has begun. Afterwards, the next call to a deactivated grain is placed again.</summary>
    private async Task<MoveOutcome> FinishAsync(LocalGrain grain, GrainDeparture departure)
    {
        await grain.Context.Deactivated.ConfigureAwait(false);
        departure.OnLeft();
        if (departure.Outcome is MoveOutcome.Deactivated)
        {
            recall.Recall(grain.Id);
        }

        return departure.Outcome;
    }

    /// <summary>A departing grain starts no further call. A running call that waits for one would time out.</summary>
    private MoveOutcome? BeginIfIdle(LocalGrain grain, GrainDeparture departure)
    {
        if (grain.IsBusy)
        {
            return Busy;
        }

        if (departure is Migration migration && !stopping.TryAdd(migration.Planned, grain.Context.Deactivated))
        {
            return DestinationStops;
        }

        return departure.TryBegin(CancellationToken.None) ? null : new MoveOutcome.AlreadyGone();
    }

    private Task<MoveOutcome> MigrateAsync(LocalGrain grain, MovePlan.Migrate plan, CancellationToken cancellationToken)
    {
        var migration = new Migration(grain, plan.Destination, planner, destination => HasFailedToReach(grain.Id, destination));
        var places = MovesAlone(grain) ? MoveLimiter.Places : MoveLimiter.ForMigration(plan.Bytes);
        return DepartAsync(grain, migration, places, cancellationToken);
    }

    /// <summary>
    /// Orleans caches the new address when the destination has confirmed the transfer. A silo that is shutting down confirms it, and drops the grain.
    /// </summary>
    private bool HasFailedToReach(GrainId grain, SiloAddress destination) =>
        caches.Lack(grain) || status.GetApproximateSiloStatus(destination) != SiloStatus.Active;

    private async Task<MoveOutcome> DepartAsync(LocalGrain grain, GrainDeparture departure, int places, CancellationToken cancellationToken)
    {
        await _gate.EnterAsync(places, cancellationToken).ConfigureAwait(false);
        try
        {
            await pace.WaitAsync(cancellationToken).ConfigureAwait(false);

            // The other silos may have changed during the wait.
            var problem = await planner.ValidateAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false)
                ?? await grain.InTurnAsync(() => BeginIfIdle(grain, departure), cancellationToken).ConfigureAwait(false);
            return problem ?? await FinishAsync(grain, departure).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Leave(places);
        }
    }
}
