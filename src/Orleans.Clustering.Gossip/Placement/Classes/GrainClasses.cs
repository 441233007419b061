using System.Collections.Concurrent;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Decides once for each grain class whether its grains migrate or are deactivated. Thread-safe.</summary>
internal sealed class GrainClasses(SiloServices setup, IOptions<GossipPlacementOptions> options)
{
    private readonly ConcurrentDictionary<Type, GrainClass> _known = new();

    public GrainClass Of(LocalGrain grain) => _known.GetOrAdd(grain.Instance.GetType(), static (_, it) => it.self.TryExamine(it.grain), (self: this, grain));

    /// <summary>Whether a grain migrates, and gains from that: it has a persistent state, or its class asks.</summary>
    public bool CarriesAnything(LocalGrain grain) => Of(grain) switch
    {
        { Migrates: false } => false,
        { WayOut: WayOut.MigratesAsAsked } => true,
        _ => HeldState.HasAny(grain),
    };

    private GrainClass TryExamine(LocalGrain grain)
    {
        var type = grain.Instance.GetType();
        string? whyImmovable = null;
        try
        {
            whyImmovable = ImmovableClasses.FindReason(type);
            return Examine(grain, whyImmovable);
        }
        catch (Exception e)
        {
            var cause = new MoveOutcome.Deactivated(DeactivationCause.MigrationFailed, $"ShouldMigrate or the check of its class has thrown: {e.Message}");
            return new GrainClass(WayOut.Deactivates, cause, whyImmovable, RunsCodeAtStart: true, MustSave: true);
        }
    }

    private GrainClass Examine(LocalGrain grain, string? whyImmovable)
    {
        var type = grain.Instance.GetType();
        var startCode = LifecycleCode.FindForActivation(type);
        var endCode = LifecycleCode.FindForDeactivation(type) ?? setup.FindScopedDependency(type) ?? setup.FindHook(grain);
        var (wayOut, cause) = Choose(grain, startCode ?? endCode);
        return new GrainClass(wayOut, cause, whyImmovable, RunsCodeAtStart: startCode is not null, MustSave: endCode is not null);
    }

    private (WayOut Way, MoveOutcome.Deactivated? Cause) Choose(LocalGrain grain, string? lifecycleCode)
    {
        var isChosen = options.Value.ShouldMigrate?.Invoke(grain.Instance.GetType());
        if (isChosen is false)
        {
            return (WayOut.Deactivates, new(DeactivationCause.Option, "ShouldMigrate says so"));
        }

        if (isChosen is true || grain.Instance is IGrainMigrationParticipant)
        {
            return (WayOut.MigratesAsAsked, null);
        }

        if (lifecycleCode is not null)
        {
            return (WayOut.Deactivates, new(DeactivationCause.LifecycleCode, lifecycleCode));
        }

        if (setup.FindOwnPlacement(grain) is { } placement)
        {
            return (WayOut.Deactivates, new(DeactivationCause.OwnPlacement, placement));
        }

        return (WayOut.MigratesAsState, null);
    }
}
