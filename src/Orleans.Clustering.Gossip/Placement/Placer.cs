using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets a grain's own director choose among the silos that have the grain's tag and no cordon. It reads only this silo's view.</summary>
internal sealed class Placer(GossipSilos silos, GrainTags tags)
{
    public Task<SiloAddress> PlaceAsync(IPlacementDirector director, PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        if (tags.FindComputed(target) is { } tag)
        {
            context = new TaggedSilos(context, silos, tag);
        }

        // A stateless worker runs beside its caller, and programs count on that.
        var cordoned = silos.Cordoned;
        return cordoned.Count == 0 || !strategy.IsUsingGrainDirectory
            ? director.OnAddActivation(strategy, target, context)
            : PlaceAroundCordonsAsync(director, strategy, target, context, cordoned);
    }

    private static async Task<SiloAddress> PlaceAroundCordonsAsync(
        IPlacementDirector director, PlacementStrategy strategy, PlacementTarget target, IPlacementContext context, HashSet<SiloAddress> cordoned)
    {
        try
        {
            if (await director.OnAddActivation(strategy, target, new PreferredSilos(context, cordoned)).ConfigureAwait(false) is { } chosen)
            {
                return chosen;
            }
        }
        catch (Exception)
        {
            // A director can have conditions of its own, such as a role, which only cordoned silos meet. Any other error occurs again below.
        }

        return await director.OnAddActivation(strategy, target, context).ConfigureAwait(false);
    }
}
