using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>The activations of this silo. Thread-safe.</summary>
internal sealed class LocalGrains : IActivationWorkingSetObserver
{
    private readonly ConcurrentDictionary<IGrainContext, LocalGrain> _grains = new(ReferenceEqualityComparer.Instance);

    /// <summary>Occurs on the grain's thread, while Orleans locks the activation. Stateless workers are left out.</summary>
    [SuppressMessage("Design", "MA0046", Justification = "An object for the arguments would cost each activation an allocation.")]
    public event EventHandler<LocalGrain>? Activated;

    /// <summary>The active grains. Stateless workers are left out, because they never move.</summary>
    public IEnumerable<LocalGrain> All => _grains.Select(static entry => entry.Value).Where(static grain => grain.IsActive && !grain.IsWorker);

    /// <summary>Finds a grain, also while it activates or deactivates.</summary>
    public LocalGrain? Find(IGrainContext context) => _grains.TryGetValue(context, out var grain) ? grain : null;

    public LocalGrain FindOrAdd(IGrainContext context) => _grains.GetOrAdd(context, static context => new LocalGrain(context));

    public void OnAdded(IActivationWorkingSetMember member)
    {
        if (member is not IGrainContext context || IsRebalancer(context))
        {
            return;
        }

        var grain = FindOrAdd(context);
        grain.IsActive = true;
        if (!grain.IsWorker)
        {
            Activated?.Invoke(this, grain);
        }
    }

    public void OnDeactivating(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext context && Find(context) is { } grain)
        {
            grain.IsActive = false;
        }
    }

    public void OnDeactivated(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext context && _grains.TryRemove(context, out var grain))
        {
            grain.IsActive = false;
        }
    }

    /// <summary>Orleans' rebalancer is <c>[Immovable]</c>, but leaves a stopping silo by itself. So it must not make a drain look incomplete.</summary>
    private static bool IsRebalancer(IGrainContext grain) => grain.GrainInstance?.GetType().Name == "ActivationRebalancerWorker";
}
