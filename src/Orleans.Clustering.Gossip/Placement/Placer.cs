using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets a grain's own director choose among the silos that have the grain's tag and no cordon. It reads only this silo's view.</summary>
internal sealed class Placer(GossipSilos silos, IServiceProvider services)
{
    private readonly GrainTags _tags = services.GetRequiredService<GrainTags>();

    public Task<SiloAddress> PlaceAsync(IPlacementDirector director, PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        if (_tags.FindComputed(target) is { } tag)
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
            return await director.OnAddActivation(strategy, target, new OpenSilos(context, cordoned)).ConfigureAwait(false)
                ?? throw new OrleansException("The director has chosen no silo.");
        }
        catch (Exception)
        {
            // A director can have conditions of its own, such as a role, which only cordoned silos meet. Any other error occurs again.
            return await director.OnAddActivation(strategy, target, context).ConfigureAwait(false);
        }
    }

    private abstract class FewerSilos(IPlacementContext all) : IPlacementContext
    {
        public SiloAddress LocalSilo => all.LocalSilo;

        public SiloStatus LocalSiloStatus => all.LocalSiloStatus;

        public SiloAddress[] GetCompatibleSilos(PlacementTarget target) => Narrow(all.GetCompatibleSilos(target), target);

        public IReadOnlyDictionary<ushort, SiloAddress[]> GetCompatibleSilosWithVersions(PlacementTarget target)
        {
            var byVersion = all.GetCompatibleSilosWithVersions(target);
            var kept = Narrow([.. byVersion.Values.SelectMany(static some => some)], target);
            return byVersion.Select(version => (version.Key, Silos: version.Value.Intersect(kept).ToArray()))
                .Where(static version => version.Silos.Length > 0)
                .ToDictionary();
        }

        protected abstract SiloAddress[] Narrow(SiloAddress[] candidates, PlacementTarget target);
    }

    private sealed class OpenSilos(IPlacementContext all, HashSet<SiloAddress> cordoned) : FewerSilos(all)
    {
        protected override SiloAddress[] Narrow(SiloAddress[] candidates, PlacementTarget target)
        {
            var open = Array.FindAll(candidates, silo => !cordoned.Contains(silo));
            return open.Length > 0 ? open : candidates;
        }
    }

    private sealed class TaggedSilos(IPlacementContext all, GossipSilos silos, string tag) : FewerSilos(all)
    {
        protected override SiloAddress[] Narrow(SiloAddress[] candidates, PlacementTarget target)
        {
            var tagged = Array.FindAll(candidates, silo => silos.TagsOf(silo).Contains(tag));
            return tagged.Length > 0 ? tagged : throw new OrleansException(
                $"The grain {target.GrainIdentity} requires the tag '{tag}', but no silo that can host it has that tag. "
                + $"Give the tag to a silo. If one has it, check that its gossip reaches the silo {LocalSilo}.");
        }
    }
}
