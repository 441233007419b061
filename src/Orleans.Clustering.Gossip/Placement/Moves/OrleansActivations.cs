using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>The things that a safe migration needs of Orleans, and that its public API does not promise.</summary>
internal sealed class OrleansActivations(IServiceCollection registrations, IServiceProvider services)
{
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly Type? Activation = typeof(Silo).Assembly.GetType("Orleans.Runtime.ActivationData");

    private readonly PropertyInfo _isInactive = Activation?.GetProperty("IsInactive") ?? throw Unsupported("ActivationData.IsInactive");

    /// <summary><c>GetComponent</c> would create a missing extension.</summary>
    private readonly FieldInfo _components = Activation.GetField("_extras", Hidden) ?? throw Unsupported("ActivationData._extras");

    private readonly Type _placementService = registrations.Select(static service => service.ServiceType)
        .FirstOrDefault(static type => type.IsAssignableTo(typeof(IPlacementContext))) ?? throw Unsupported("service for IPlacementContext");

    /// <summary>Orleans' own list of the silos that can host a grain.</summary>
    public IPlacementContext PlacementContext => field ??= (IPlacementContext)services.GetRequiredService(_placementService);

    /// <summary>Whether a grain has one activation in the cluster, unlike a stateless worker.</summary>
    public static bool IsSingle(IGrainContext grain) => grain.GetType() == Activation && StrategyOf(grain) is { IsUsingGrainDirectory: true };

    public static PlacementStrategy? StrategyOf(IGrainContext grain) => grain.GetComponent<PlacementStrategy>();

    /// <summary>Gets the object that Orleans locks while it queues or starts a call, or changes the state of an activation.</summary>
    public static object GateOf(IGrainContext grain) => grain;

    /// <summary>Whether no call runs or waits. Lock the gate, and ask only about an active grain.</summary>
    public bool IsIdle(IGrainContext grain) => _isInactive.GetValue(grain) is true && !IsEnumerated(grain);

    /// <summary>Whether a caller is between two items of an <see cref="IAsyncEnumerable{T}"/>. In doubt, it is.</summary>
    private bool IsEnumerated(IGrainContext grain)
    {
        var components = (IDictionary?)_components.GetValue(grain);
        if (components?[typeof(IAsyncEnumerableGrainExtension)] is not { } extension)
        {
            return false;
        }

        var enumerators = extension.GetType().GetField("_enumerators", Hidden)?.GetValue(extension);
        return enumerators is not ICollection { Count: 0 };
    }

    private static OrleansConfigurationException Unsupported(string part) =>
        new($"AddGossipPlacement() does not support this version of Orleans, which has no {part}. Update Orleans.Gossip.Clustering, or remove that call.");
}
