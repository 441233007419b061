using System.Reflection;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds the code that a grain class runs when a grain begins or ends. Each method describes its first find, or returns null.</summary>
internal static class LifecycleCode
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static string? FindForActivation(Type type)
    {
        if (Implements(type, typeof(IGrainBase), nameof(IGrainBase.OnActivateAsync)))
        {
            return "its class has an OnActivateAsync";
        }

        // A migration skips the read, and so whatever the override adds to it.
        var methods = ClassParts.OwnLevelsOf(type).SelectMany(static level => level.GetMethods(Declared));
        if (methods.Any(static method => method.Name == "ReadStateAsync" && TypeOrigin.IsPlatform(method.GetBaseDefinition().DeclaringType!)))
        {
            return "its class overrides ReadStateAsync";
        }

        return FindParticipation(type);
    }

    public static string? FindForDeactivation(Type type)
    {
        if (Implements(type, typeof(IGrainBase), nameof(IGrainBase.OnDeactivateAsync)))
        {
            return "its class has an OnDeactivateAsync";
        }

        if (type.IsAssignableTo(typeof(IDisposable)) || type.IsAssignableTo(typeof(IAsyncDisposable)))
        {
            return "its class is disposable";
        }

        return FindParticipation(type);
    }

    private static string? FindParticipation(Type type)
    {
        if (Implements(type, typeof(ILifecycleParticipant<IGrainLifecycle>), nameof(ILifecycleParticipant<>.Participate)))
        {
            return "its class takes part in the grain's lifecycle";
        }

        if (ConstructorCode.FindDoubtfulCall(type) is { } callee)
        {
            return $"its constructor calls {callee.DeclaringType!.Name}.{callee.Name}";
        }

        var facet = ClassParts.ParametersOf(type).FirstOrDefault(static parameter => ClassParts.IsFacet(parameter) && !ClassParts.IsPersistentState(parameter));
        return facet is null ? null : $"its parameter '{facet.Name}' may take part in the grain's lifecycle";
    }

    /// <summary>Whether a class has a body of its own for a method of an interface.</summary>
    private static bool Implements(Type type, Type contract, string method)
    {
        if (!type.IsAssignableTo(contract))
        {
            return false;
        }

        var map = type.GetInterfaceMap(contract);
        var index = Array.FindIndex(map.InterfaceMethods, each => each.Name == method);
        return !TypeOrigin.IsPlatform(map.TargetMethods[index].DeclaringType!);
    }
}
