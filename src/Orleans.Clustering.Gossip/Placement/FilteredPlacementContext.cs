using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>Shows a director only some of the silos that can host a grain.</summary>
internal abstract class FilteredPlacementContext(IPlacementContext all) : IPlacementContext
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

/// <summary>Leaves out some silos, unless no other would remain.</summary>
internal sealed class PreferredSilos(IPlacementContext all, HashSet<SiloAddress> avoided) : FilteredPlacementContext(all)
{
    protected override SiloAddress[] Narrow(SiloAddress[] candidates, PlacementTarget target)
    {
        var preferred = Array.FindAll(candidates, silo => !avoided.Contains(silo));
        return preferred.Length > 0 ? preferred : candidates;
    }
}

/// <summary>Keeps the silos with a tag, and throws if there is none.</summary>
internal sealed class TaggedSilos(IPlacementContext all, GossipSilos silos, string tag) : FilteredPlacementContext(all)
{
    protected override SiloAddress[] Narrow(SiloAddress[] candidates, PlacementTarget target)
    {
        var tagged = Array.FindAll(candidates, silo => silos.TagsOf(silo).Contains(tag));
        return tagged.Length > 0 ? tagged : throw new OrleansException(
            $"The grain {target.GrainIdentity} requires the tag '{tag}', but no silo that can host it has that tag. "
            + $"Give the tag to a silo. If a silo has it, check the gossip connection between that silo and {LocalSilo}.");
    }
}
