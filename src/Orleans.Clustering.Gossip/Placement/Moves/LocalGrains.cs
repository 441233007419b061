using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>The active grains of this silo. Stateless workers are left out, because they never move. Thread-safe.</summary>
internal sealed class LocalGrains : IActivationWorkingSetObserver
{
    private readonly ConcurrentDictionary<IGrainContext, bool> _grains = new(ReferenceEqualityComparer.Instance);

    /// <summary>Occurs on the grain's thread, while Orleans locks the activation.</summary>
    [SuppressMessage("Design", "MA0046", Justification = "An object for the arguments would cost each activation an allocation.")]
    public event EventHandler<IGrainContext>? Activated;

    public IEnumerable<IGrainContext> All => _grains.Select(static entry => entry.Key);

    public bool Contains(IGrainContext grain) => _grains.ContainsKey(grain);

    public void OnAdded(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext grain && OrleansActivations.IsSingle(grain) && !IsRebalancer(grain))
        {
            _grains[grain] = true;
            Activated?.Invoke(this, grain);
        }
    }

    public void OnDeactivating(IActivationWorkingSetMember member) => Remove(member);

    public void OnDeactivated(IActivationWorkingSetMember member) => Remove(member);

    /// <summary>That grain is <c>[Immovable]</c>, but leaves a stopping silo by itself. So it must not make a drain look incomplete.</summary>
    private static bool IsRebalancer(IGrainContext grain) => grain.GrainInstance?.GetType().Name == "ActivationRebalancerWorker";

    private void Remove(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext grain)
        {
            _grains.TryRemove(grain, out _);
        }
    }
}
