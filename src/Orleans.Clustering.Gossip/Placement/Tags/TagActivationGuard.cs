using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Turns a new grain away if this silo lacks its tag, before its state is read. Orleans then forwards the call, and this silo places the grain by its
/// rule. The caller's silo may lack that rule, or have skipped placement because it remembers an earlier address.
/// </summary>
internal sealed class TagActivationGuard(IServiceProvider services) : IConfigureGrainTypeComponents
{
    /// <summary>The name in Orleans' log of the lifecycle.</summary>
    private const string ObserverName = "TagGuard";

    private GrainTags Tags => field ??= services.GetRequiredService<GrainTags>();

    private GossipSilos Silos => field ??= services.GetRequiredService<GossipSilos>();

    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        var hasRule = properties.Properties.ContainsKey(TagRules.Property) || RequireTagStrategy.IsListedIn(properties.Properties);
        if (hasRule && shared.PlacementStrategy.IsUsingGrainDirectory && shared.GetComponent<IGrainActivator>() is { } activator)
        {
            shared.SetComponent<IGrainActivator>(new GuardedActivator(activator, this));
        }
    }

    private void Check(IGrainContext grain)
    {
        var required = Tags.RequiredByNew(grain);
        if (Silos.TagsOf(grain.Address.SiloAddress!).IsSupersetOf(required))
        {
            return;
        }

        // Silos of two releases would pass the grain back and forth, until its call fails.
        if (!services.GetRequiredService<TagRules>().IsChanging(grain.GrainId.Type))
        {
            var reason = $"The grain requires the tags '{string.Join("', '", required)}', but the silo {grain.Address.SiloAddress} lacks one.";
            grain.Deactivate(new(DeactivationReasonCode.IncompatibleRequest, reason), CancellationToken.None);
        }
    }

    private sealed class GuardedActivator(IGrainActivator inner, TagActivationGuard guard) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context)
        {
            var arrival = new Arrival(context, guard);
            context.ObservableLifecycle.AddMigrationParticipant(arrival);
            context.ObservableLifecycle.Subscribe(ObserverName, GrainLifecycleStage.First, arrival.OnStartAsync);
            return inner.CreateInstance(context);
        }

        public ValueTask DisposeInstance(IGrainContext context, object instance) => inner.DisposeInstance(context, instance);
    }

    /// <summary>A migrated grain stays, because it brings its state. <see cref="StrayGrainMover"/> moves it on.</summary>
    private sealed class Arrival(IGrainContext grain, TagActivationGuard guard) : IGrainMigrationParticipant
    {
        private bool _hasMigrated;

        public Task OnStartAsync(CancellationToken cancellationToken)
        {
            if (!_hasMigrated)
            {
                guard.Check(grain);
            }

            return Task.CompletedTask;
        }

        public void OnDehydrate(IDehydrationContext dehydrationContext)
        {
        }

        public void OnRehydrate(IRehydrationContext rehydrationContext) => _hasMigrated = true;
    }
}
