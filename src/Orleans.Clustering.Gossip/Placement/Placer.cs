using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets a grain's own director choose among the silos that have the grain's tag and no cordon. It reads only this silo's view.</summary>
/// <remarks>Only a silo with <c>AddGossipPlacement</c> has <see cref="LocalGrains"/>.</remarks>
internal sealed class Placer(GossipSilos silos, GrainTags tags, IGrainContextAccessor current, LocalGrains? grains = null)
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

        // A stateless worker runs beside its caller, and programs count on that.
        var cordoned = silos.Cordoned;
        if (cordoned.Count == 0 || !strategy.IsUsingGrainDirectory)
        {
            return director.OnAddActivation(strategy, target, context);
        }

        var question = new Question(director, strategy, target, context);
        return migrating is null ? PlaceNewAsync(question, cordoned) : PlaceMigratingAsync(question, cordoned);
    }

    /// <summary>Orleans deactivates a grain whose destination is its own silo.</summary>
    private static async Task<SiloAddress> PlaceDepartingAsync(Departure departure, IPlacementContext context) =>
        await departure.ChooseDestinationAsync().ConfigureAwait(false) ?? context.LocalSilo;

    private static async Task<SiloAddress> PlaceNewAsync(Question question, HashSet<SiloAddress> cordoned) =>
        await question.TryAskWithoutAsync(cordoned).ConfigureAwait(false) ?? await question.AskAsync().ConfigureAwait(false);

    /// <summary>Orleans or the application is moving the grain. A cordon may change its destination, but must not turn the move into a deactivation.</summary>
    private static async Task<SiloAddress> PlaceMigratingAsync(Question question, HashSet<SiloAddress> cordoned)
    {
        var usual = await question.AskAsync().ConfigureAwait(false);
        if (usual is null || !cordoned.Contains(usual))
        {
            return usual!;
        }

        var self = question.Context.LocalSilo;
        var other = await question.TryAskWithoutAsync([.. cordoned, self]).ConfigureAwait(false);
        return other is null || other.Equals(self) ? usual : other;
    }

    private sealed record Question(IPlacementDirector Director, PlacementStrategy Strategy, PlacementTarget Target, IPlacementContext Context)
    {
        public Task<SiloAddress> AskAsync() => Director.OnAddActivation(Strategy, Target, Context);

        public async Task<SiloAddress?> TryAskWithoutAsync(HashSet<SiloAddress> avoided)
        {
            try
            {
                return await Director.OnAddActivation(Strategy, Target, new PreferredSilos(Context, avoided)).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // A director can have conditions of its own, such as a role, which only the avoided silos meet. AskAsync shows any other error.
                return null;
            }
        }
    }
}
