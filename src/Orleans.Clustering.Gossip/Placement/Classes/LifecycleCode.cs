using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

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
        var constructors = ClassParts.OwnLevelsOf(type).SelectMany(static level => level.GetConstructors(Declared));
        if (Implements(type, typeof(ILifecycleParticipant<IGrainLifecycle>), nameof(ILifecycleParticipant<>.Participate)) || constructors.Any(GetsLifecycle))
        {
            return "its class takes part in the grain's lifecycle";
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

    /// <summary>
    /// Whether a constructor reads <see cref="IGrainContext.ObservableLifecycle"/>, whose subscribers Orleans does not show. Each byte is tried as an
    /// instruction. A false find only makes a grain deactivate.
    /// </summary>
    private static bool GetsLifecycle(ConstructorInfo constructor)
    {
        var getter = typeof(IGrainContext).GetProperty(nameof(IGrainContext.ObservableLifecycle))!.GetMethod;
        var code = constructor.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at + sizeof(int) < code.Length; at++)
        {
            if (code[at] == OpCodes.Callvirt.Value && TryResolve(constructor.Module, BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at + 1))) == getter)
            {
                return true;
            }
        }

        return false;
    }

    private static MethodBase? TryResolve(Module module, int token)
    {
        try
        {
            return module.ResolveMethod(token);
        }
        catch (Exception e) when (e is ArgumentException or BadImageFormatException)
        {
            return null;
        }
    }
}
