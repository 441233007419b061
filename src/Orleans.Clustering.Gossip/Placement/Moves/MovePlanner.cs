using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>What should happen to one grain.</summary>
internal abstract record MovePlan
{
    public sealed record Migrate(SiloAddress Destination, long Bytes) : MovePlan;

    public sealed record Deactivate(MoveOutcome.Deactivated Cause) : MovePlan;

    public sealed record Stay(MoveOutcome Reason) : MovePlan;
}

/// <summary>
/// Plans a migration if the class asks for one and the state arrives whole. Every other grain that can go elsewhere is deactivated. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class MovePlanner(
    GrainClasses classes, MigrationTargetSelector destinations, StateInspector inspector, SiloManifests manifests, ISiloStatusOracle status)
{
    private static readonly MoveOutcome.Deactivated OtherVersion = new(
        DeactivationCause.OtherVersion, "no other silo is known to have the same version of its class and state");

    private static readonly MoveOutcome.Deactivated Outdated = new(
        DeactivationCause.MigrationFailed, "its silo was declared dead, so its state may be outdated");

    /// <summary>A large state keeps a thread busy, and the other grains need the threads too.</summary>
    private readonly SemaphoreSlim _inspections = new(Environment.ProcessorCount);

    public async Task<MovePlan> PlanAsync(LocalGrain grain, CancellationToken cancellationToken)
    {
        if (await ValidateAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false) is { } problem)
        {
            return new MovePlan.Stay(problem);
        }

        if (classes.Of(grain).WhyDeactivated is { } cause)
        {
            return new MovePlan.Deactivate(cause);
        }

        var state = await InspectInTurnAsync(grain, cancellationToken).ConfigureAwait(false);
        return await PlanTransferAsync(grain, state, planned: null).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gets the reason for which a grain can neither migrate nor be deactivated, or null. It does not look at the grain's calls.</summary>
    public async Task<MoveOutcome?> ValidateAsync(LocalGrain grain)
    {
        if (!grain.IsActive)
        {
            return new MoveOutcome.AlreadyGone();
        }

        if (status.CurrentStatus != SiloStatus.Active)
        {
            return new MoveOutcome.Stayed(StayReason.NoOtherSilo, "its silo is not active");
        }

        if (classes.Of(grain).WhyImmovable is { } explanation)
        {
            return new MoveOutcome.Stayed(StayReason.Immovable, explanation);
        }

        return await destinations.FindWhyNoneAsync(grain).ConfigureAwait(false);
    }

    /// <summary>Call it in a turn of the grain.</summary>
    public MigrationState Inspect(LocalGrain grain) => inspector.Inspect(grain);

    /// <summary>Plans a migration with some states, or else a deactivation.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="state">Its states.</param>
    /// <param name="planned">The first destination of a grain that has begun to leave. It takes the grain if no silo is eligible any more.</param>
    public async Task<MovePlan> PlanTransferAsync(LocalGrain grain, MigrationState state, SiloAddress? planned)
    {
        if (status.CurrentStatus == SiloStatus.Dead)
        {
            return new MovePlan.Deactivate(Outdated);
        }

        if (state.Problem is { } problem)
        {
            return new MovePlan.Deactivate(new(DeactivationCause.State, problem));
        }

        // Without state there is nothing to check. The grain class is responsible for any other data that it migrates.
        var fitsAnywhere = state.Bytes == 0;
        if (await destinations.ChooseAsync(grain, Fits).ConfigureAwait(false) is { } destination)
        {
            return new MovePlan.Migrate(destination, state.Bytes);
        }

        var isPlanGood = planned is not null && status.GetApproximateSiloStatus(planned) == SiloStatus.Active && Fits(planned);
        return isPlanGood ? new MovePlan.Migrate(planned!, state.Bytes) : new MovePlan.Deactivate(OtherVersion);

        bool Fits(SiloAddress silo) => fitsAnywhere || manifests.CanTake(silo, grain, state);
    }

    private async Task<MigrationState> InspectInTurnAsync(LocalGrain grain, CancellationToken cancellationToken)
    {
        await _inspections.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await grain.InTurnAsync(() => Inspect(grain), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _inspections.Release();
        }
    }
}
