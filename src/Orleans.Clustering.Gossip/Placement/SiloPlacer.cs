using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets a grain's own director choose among the silos that have the grain's tag, respond and have no cordon. It reads only this silo's view.</summary>
/// <remarks>Only a silo with <c>AddGossipPlacement</c> has <see cref="LocalGrains"/>.</remarks>
internal sealed class SiloPlacer(GossipSilos silos, GrainTags tags, IGrainContextAccessor current, LocalGrains? grains = null)
{
    public Task<SiloAddress> PlaceAsync(IPlacementDirector director, PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        // Orleans places a migrating grain in that grain's own turn, and any other grain outside of all turns.
        var migrating = current.GrainContext is { } running && running.GrainId == target.GrainIdentity ? running : null;
        if (migrating is not null && grains?.Find(migrating)?.Departure is { } departure)
        {
            return PlaceDepartingAsync(departure, context);
        }

        if ((migrating is null ? tags.ComputeFor(target) : tags.FindComputed(migrating)) is { } tag)
        {
            context = new TaggedSilos(context, silos, tag);
        }

        var suspected = silos.Suspected;
        var cordoned = silos.Cordoned;
        if (suspected.Count == 0 && cordoned.Count == 0)
        {
            return director.OnAddActivation(strategy, target, context);
        }

        var question = new Question(director, strategy, target, context, IsMigration: migrating is not null);
        return AvoidSuspectsAsync(question, suspected, cordoned);
    }

    /// <summary>Orleans deactivates a grain whose destination is its own silo.</summary>
    private static async Task<SiloAddress> PlaceDepartingAsync(GrainDeparture departure, IPlacementContext context) =>
        await departure.ChooseDestinationAsync().ConfigureAwait(false) ?? context.LocalSilo;

    /// <summary>Asks as usual first, so that a suspicion changes only the placements that would have met it. That matters to a hash.</summary>
    private static async Task<SiloAddress> AvoidSuspectsAsync(Question question, HashSet<SiloAddress> suspected, HashSet<SiloAddress> cordoned)
    {
        var usual = await AvoidCordonsAsync(question, cordoned).ConfigureAwait(false);
        if (usual is null || !suspected.Contains(usual) || question.IsChoiceOfUser(usual))
        {
            return usual!;
        }

        return await question.TryAskWithoutAsync([.. suspected, .. cordoned]).ConfigureAwait(false)
            ?? await question.TryAskWithoutAsync(suspected).ConfigureAwait(false)
            ?? usual;
    }

    private static async Task<SiloAddress> AvoidCordonsAsync(Question question, HashSet<SiloAddress> cordoned)
    {
        // A stateless worker runs beside its caller, and programs count on that.
        if (cordoned.Count == 0 || !question.Strategy.IsUsingGrainDirectory)
        {
            return await question.AskAsync().ConfigureAwait(false);
        }

        return question.IsMigration
            ? await PlaceMigratingAsync(question, cordoned).ConfigureAwait(false)
            : await question.TryAskWithoutAsync(cordoned).ConfigureAwait(false) ?? await question.AskAsync().ConfigureAwait(false);
    }

    /// <summary>Orleans or the application is moving the grain. A cordon may change its destination, but must not turn the move into a deactivation.</summary>
    private static async Task<SiloAddress> PlaceMigratingAsync(Question question, HashSet<SiloAddress> cordoned)
    {
        var usual = await question.AskAsync().ConfigureAwait(false);
        if (usual is null || !cordoned.Contains(usual))
        {
            return usual!;
        }

        return await question.TryAskWithoutAsync(cordoned).ConfigureAwait(false) ?? usual;
    }

    private sealed record Question(IPlacementDirector Director, PlacementStrategy Strategy, PlacementTarget Target, IPlacementContext Context, bool IsMigration)
    {
        public Task<SiloAddress> AskAsync() => Director.OnAddActivation(Strategy, Target, Context);

        /// <summary>Whether a hint has named the silo, or a director that is not Orleans' has chosen it.</summary>
        public bool IsChoiceOfUser(SiloAddress silo) =>
            Director.GetType().Assembly != typeof(Silo).Assembly || IPlacementDirector.GetPlacementHint(Target.RequestContextData, [silo]) is not null;

        /// <summary>Returns null if the director chooses no other silo. A migration to the grain's own silo would be a deactivation.</summary>
        public async Task<SiloAddress?> TryAskWithoutAsync(HashSet<SiloAddress> avoided)
        {
            avoided = IsMigration ? [.. avoided, Context.LocalSilo] : avoided;
            try
            {
                var chosen = await Director.OnAddActivation(Strategy, Target, new PreferredSilos(Context, avoided)).ConfigureAwait(false);
                return avoided.Contains(chosen) ? null : chosen;
            }
            catch (Exception)
            {
                // A director can have conditions of its own, such as a role, which only the avoided silos meet. AskAsync shows any other error.
                return null;
            }
        }
    }
}
