using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>The outcome of one attempt to move a grain.</summary>
internal abstract record MoveOutcome
{
    public sealed record Moved : MoveOutcome;

    /// <summary>The grain has deactivated or migrated for another reason.</summary>
    public sealed record AlreadyGone : MoveOutcome;

    public sealed record Stayed(StayReason Reason, string Explanation) : MoveOutcome;
}

/// <summary>Migrates one grain of this silo, if that fails none of its calls. Thread-safe.</summary>
internal sealed class GrainMover(
    GossipSilos silos, LocalGrains grains, GrainTags tags, GrainClasses classes, OrleansActivations orleans, PlacementDirectorResolver directors, MovePace pace)
{
    private static readonly MoveOutcome.Stayed Busy = new(StayReason.Busy, "it was never without a call");

    private readonly MoveGate _gate = new();

    private SiloAddress Self => orleans.PlacementContext.LocalSilo;

    /// <summary>Whether this silo lacks a tag that a grain requires.</summary>
    public bool IsMisplaced(IGrainContext grain) => tags.RequiredBy(grain) is [_, ..] required && !silos.TagsOf(Self).IsSupersetOf(required);

    public bool MovesAlone(IGrainContext grain) => grain.GrainInstance is { } instance && classes.Of(instance).MayCallWhileMoving;

    public async Task<MoveOutcome> TryMoveAsync(IGrainContext grain, CancellationToken cancellationToken)
    {
        // Grains that cannot move must not use up the rate.
        var plan = await PlanAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false);
        if ((plan.Obstacle ?? FindWhyNotNow(grain)) is { } obstacle)
        {
            return obstacle;
        }

        var places = MovesAlone(grain) ? MoveGate.Places : 1;
        await _gate.EnterAsync(places, cancellationToken).ConfigureAwait(false);
        try
        {
            await pace.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await MoveNowAsync(grain, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Leave(places);
        }
    }

    private async Task<MoveOutcome> MoveNowAsync(IGrainContext grain, CancellationToken cancellationToken)
    {
        var plan = await PlanAsync(grain).WaitAsync(cancellationToken).ConfigureAwait(false);
        var outcome = plan.Obstacle ?? BeginMigration(grain, plan.Destination!);
        if (outcome is MoveOutcome.Moved)
        {
            await grain.Deactivated.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return outcome;
    }

    /// <summary>Finds the destination beforehand, because Orleans deactivates a migrating grain for which it finds none.</summary>
    private async Task<Plan> PlanAsync(IGrainContext grain)
    {
        if (!grains.Contains(grain) || grain.GrainInstance is not { } instance)
        {
            return new Plan(Destination: null, new MoveOutcome.AlreadyGone());
        }

        var grainClass = classes.Of(instance);
        if (FindObstacle(grain, grainClass) is { } obstacle)
        {
            return new Plan(Destination: null, obstacle);
        }

        // A suspect is the last choice, because calls wait for a migration to a silo that has crashed. Only its gossip may be blocked, though.
        var plan = await ChooseAsync(grain, grainClass, new PreferredSilos(orleans.PlacementContext, silos.Doubtful)).ConfigureAwait(false);
        return plan.Obstacle is null ? plan : await ChooseAsync(grain, grainClass, orleans.PlacementContext).ConfigureAwait(false);
    }

    private async Task<Plan> ChooseAsync(IGrainContext grain, GrainClass grainClass, IPlacementContext candidates)
    {
        try
        {
            var strategy = OrleansActivations.StrategyOf(grain)!;
            var target = new PlacementTarget(grain.GrainId, [], grainClass.Interface, grainClass.Version);
            var chosen = await directors.GetPlacementDirector(strategy).OnAddActivation(strategy, target, candidates).ConfigureAwait(false);
            return IsBetter(chosen, grain) ? new Plan(chosen, Obstacle: null) : Plan.NoSilo("no other silo without a cordon can host it");
        }
        catch (Exception e)
        {
            return Plan.NoSilo($"its placement has failed: {e.Message}");
        }
    }

    private MoveOutcome.Stayed? FindObstacle(IGrainContext grain, GrainClass grainClass)
    {
        // A silo that was declared dead has outdated state, which must not travel.
        if (orleans.PlacementContext.LocalSiloStatus != SiloStatus.Active)
        {
            return new MoveOutcome.Stayed(StayReason.NoOtherSilo, "its silo is not active");
        }

        if (grainClass.WhyImmovable is { } explanation)
        {
            return new MoveOutcome.Stayed(StayReason.Immovable, explanation);
        }

        var required = tags.RequiredBy(grain);
        if (required is [var first, ..] && !silos.WithTag(first).Any(silo => !silo.Equals(Self) && silos.TagsOf(silo).IsSupersetOf(required)))
        {
            return new MoveOutcome.Stayed(StayReason.MissingTag, $"no other silo has the tag '{string.Join("' and '", required)}'");
        }

        return null;
    }

    /// <summary>A cordoned silo is better only for a grain that needs its tag. So silos that all drain pass no grains around.</summary>
    private bool IsBetter(SiloAddress other, IGrainContext grain) => !other.Equals(Self) && (!silos.IsCordoned(other) || IsMisplaced(grain));

    private MoveOutcome? FindWhyNotNow(IGrainContext grain)
    {
        lock (OrleansActivations.GateOf(grain))
        {
            // A grain may deactivate because its state is outdated, and that state must not travel.
            if (!grains.Contains(grain))
            {
                return new MoveOutcome.AlreadyGone();
            }

            // A migrating grain starts no further call. A running call that waits for one would time out.
            return orleans.IsIdle(grain) ? null : Busy;
        }
    }

    private MoveOutcome BeginMigration(IGrainContext grain, SiloAddress destination)
    {
        lock (OrleansActivations.GateOf(grain))
        {
            if (FindWhyNotNow(grain) is { } obstacle)
            {
                return obstacle;
            }

            grain.Migrate(new(StringComparer.Ordinal) { [IPlacementDirector.PlacementHintKey] = destination }, CancellationToken.None);
            return new MoveOutcome.Moved();
        }
    }

    private sealed record Plan(SiloAddress? Destination, MoveOutcome? Obstacle)
    {
        public static Plan NoSilo(string explanation) => new(Destination: null, new MoveOutcome.Stayed(StayReason.NoOtherSilo, explanation));
    }
}
