namespace Orleans.Clustering.Gossip;

/// <summary>Migrates or deactivates one grain of this silo, at a moment when that fails none of its calls. Thread-safe.</summary>
internal sealed class GrainMover(MovePlanner planner, GrainClasses classes, MovePace pace, AddressRecall recall)
{
    private static readonly MoveOutcome.Stayed Busy = new(StayReason.Busy, "it was never without a call");
    private static readonly MoveOutcome.Stayed CannotMigrate = new(StayReason.Immovable, "it cannot migrate");

    private readonly MoveGate _gate = new();

    /// <summary>Completes when the other silos have forgotten the addresses of the grains that were deactivated so far.</summary>
    public Task Settled => recall.Answered;

    public bool MovesAlone(LocalGrain grain) => classes.Of(grain) is { RunsCodeAtStart: true, Migrates: true };

    public async Task<MoveOutcome> TryMoveAsync(LocalGrain grain, bool mayDeactivate, CancellationToken cancellationToken)
    {
        // Grains that cannot leave must not use up the rate.
        if (grain.IsBusy)
        {
            return await planner.FindObstacleAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false) ?? Busy;
        }

        return await planner.PlanAsync(grain, cancellationToken).ConfigureAwait(false) switch
        {
            MovePlan.Leave leave => leave.Obstacle,
            MovePlan.Migrate migrate =>
                await DepartAsync(grain, new Migration(grain, migrate.Destination, planner), PlacesFor(grain, migrate), cancellationToken)
                    .ConfigureAwait(false),
            MovePlan.Deactivate deactivate when mayDeactivate =>
                await DepartAsync(grain, new Deactivation(grain, deactivate.Cause), MoveGate.ForDeactivation, cancellationToken).ConfigureAwait(false),
            _ => CannotMigrate,
        };
    }

    /// <summary>Waits for the end of a departure that has begun. Afterwards, the next call to a deactivated grain is placed anew.</summary>
    public async Task<MoveOutcome> FinishAsync(LocalGrain grain, Departure departure)
    {
        await grain.Context.Deactivated.ConfigureAwait(false);
        if (departure.Outcome is MoveOutcome.Deactivated)
        {
            recall.Recall(grain.Id);
        }

        return departure.Outcome;
    }

    /// <summary>A departing grain starts no further call. A running call that waits for one would time out.</summary>
    private static MoveOutcome? BeginIfIdle(LocalGrain grain, Departure departure)
    {
        if (grain.IsBusy)
        {
            return Busy;
        }

        return departure.TryBegin(CancellationToken.None) ? null : new MoveOutcome.AlreadyGone();
    }

    private int PlacesFor(LocalGrain grain, MovePlan.Migrate plan) => MovesAlone(grain) ? MoveGate.Places : MoveGate.ForMigration(plan.Bytes);

    private async Task<MoveOutcome> DepartAsync(LocalGrain grain, Departure departure, int places, CancellationToken cancellationToken)
    {
        await _gate.EnterAsync(places, cancellationToken).ConfigureAwait(false);
        try
        {
            await pace.WaitAsync(cancellationToken).ConfigureAwait(false);

            // The other silos may have changed during the wait.
            var obstacle = await planner.FindObstacleAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false)
                ?? await grain.InTurnAsync(() => BeginIfIdle(grain, departure), cancellationToken).ConfigureAwait(false);
            return obstacle ?? await FinishAsync(grain, departure).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Leave(places);
        }
    }
}
