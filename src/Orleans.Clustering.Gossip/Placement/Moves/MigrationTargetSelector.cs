using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;
using Orleans.Runtime.Placement.Filtering;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds another silo for a grain of this one, with the grain's own filters and director. Thread-safe.</summary>
internal sealed class MigrationTargetSelector(
    GossipSilos silos,
    GrainTags tags,
    SiloManifests manifests,
    StoppingSilos stopping,
    ISiloStatusOracle status,
    PlacementFilterStrategyResolver filters,
    PlacementFilterDirectorResolver filterDirectors,
    IServiceProvider services)
{
    private static readonly MoveOutcome.Stayed NoSilo = new(StayReason.NoOtherSilo, "every other silo that could host it is cordoned or shutting down");

    private SiloAddress Self => status.SiloAddress;

    /// <summary>Whether this silo lacks a tag that a grain requires.</summary>
    public bool IsMisplaced(LocalGrain grain) => tags.RequiredBy(grain.Context) is [_, ..] required && !silos.TagsOf(Self).IsSupersetOf(required);

    /// <summary>Gets the reason for which no other silo takes a grain, or null. After a deactivation, such a grain would only come back.</summary>
    public async Task<MoveOutcome.Stayed?> FindWhyNoneAsync(LocalGrain grain)
    {
        var required = tags.RequiredBy(grain.Context);
        if (required is [var first, ..] && !silos.WithTag(first).Any(silo => !silo.Equals(Self) && silos.TagsOf(silo).IsSupersetOf(required)))
        {
            return new MoveOutcome.Stayed(StayReason.MissingTag, $"no other silo has the tag '{string.Join("' and '", required)}'");
        }

        try
        {
            return await AskDirectorAsync(grain, ListCandidates(grain)).ConfigureAwait(false) is null ? NoSilo : null;
        }
        catch (Exception e)
        {
            return new MoveOutcome.Stayed(StayReason.NoOtherSilo, $"its placement failed: {e.Message}");
        }
    }

    /// <summary>Chooses among the silos that meet a condition. Returns null if none takes the grain. Never throws.</summary>
    public async Task<SiloAddress?> ChooseAsync(LocalGrain grain, Func<SiloAddress, bool> fits)
    {
        // A suspect is the last choice, because calls wait for a migration to a silo that has crashed. Only its gossip may be blocked, though.
        var doubtful = silos.Doubtful;
        return await TryChooseAsync(grain, silo => !doubtful.Contains(silo) && fits(silo)).ConfigureAwait(false)
            ?? await TryChooseAsync(grain, fits).ConfigureAwait(false);
    }

    private async Task<SiloAddress?> TryChooseAsync(LocalGrain grain, Func<SiloAddress, bool> fits)
    {
        try
        {
            return await AskDirectorAsync(grain, [.. ListCandidates(grain).Where(fits)]).ConfigureAwait(false);
        }
        catch (Exception)
        {
            return null; // a director may refuse all of these silos
        }
    }

    private SiloAddress[] ListCandidates(LocalGrain grain)
    {
        var required = tags.RequiredBy(grain.Context);
        var candidates = status.GetApproximateSiloStatuses(onlyActive: true).Keys
            .Where(silo => manifests.CanHost(silo, grain) && silos.TagsOf(silo).IsSupersetOf(required));
        foreach (var filter in filters.GetPlacementFilterStrategies(grain.Id.Type))
        {
            candidates = filterDirectors.GetFilterDirector(filter).Filter(filter, TargetOf(grain), candidates);
        }

        // A cordoned silo is better only for a grain that needs its tag. So silos that all drain pass no grains around.
        var others = candidates.Where(silo => !silo.Equals(Self) && !stopping.Contains(silo)).ToArray();
        var open = Array.FindAll(others, silo => !silos.IsCordoned(silo));
        return open.Length == 0 && IsMisplaced(grain) ? others : open;
    }

    private async Task<SiloAddress?> AskDirectorAsync(LocalGrain grain, SiloAddress[] candidates)
    {
        if (candidates.Length == 0)
        {
            return null;
        }

        var director = services.GetRequiredKeyedService<IPlacementDirector>(grain.Strategy.GetType());
        var chosen = await director.OnAddActivation(grain.Strategy, TargetOf(grain), new ListedSilos(status, candidates)).ConfigureAwait(false);
        return candidates.Contains(chosen) ? chosen : null;
    }

    private PlacementTarget TargetOf(LocalGrain grain)
    {
        var (type, version) = manifests.NewestInterfaceOf(grain);
        return new PlacementTarget(grain.Id, [with(StringComparer.Ordinal)], type, version);
    }

    private sealed class ListedSilos(ISiloStatusOracle status, SiloAddress[] candidates) : IPlacementContext
    {
        public SiloAddress LocalSilo => status.SiloAddress;

        public SiloStatus LocalSiloStatus => status.CurrentStatus;

        public SiloAddress[] GetCompatibleSilos(PlacementTarget target) => [.. candidates];

        public IReadOnlyDictionary<ushort, SiloAddress[]> GetCompatibleSilosWithVersions(PlacementTarget target) =>
            new Dictionary<ushort, SiloAddress[]> { [target.InterfaceVersion] = [.. candidates] };
    }
}
