using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Finds a call in a grain's constructors that could subscribe to its lifecycle. Only a constructor can do that, and Orleans does not show the subscribers.
/// </summary>
internal static class ConstructorCode
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static MethodBase? FindDoubtfulCall(Type grainClass)
    {
        var levels = ClassParts.OwnLevelsOf(grainClass).ToList();
        var calls = levels.SelectMany(static level => level.GetConstructors(Declared)).SelectMany(ListCalls);
        return calls.FirstOrDefault(callee => !(callee.IsConstructor && levels.Contains(callee.DeclaringType!)) && IsDoubtful(callee));
    }

    /// <summary>Any method of the application can reach the lifecycle. Its properties, and its objects that do not get the grain, are trusted.</summary>
    private static bool IsDoubtful(MethodBase callee)
    {
        if (callee.DeclaringType == typeof(IGrainContext))
        {
            return callee.Name == $"get_{nameof(IGrainContext.ObservableLifecycle)}";
        }

        if (callee.DeclaringType is not { } owner || TypeOrigin.IsPlatform(owner) || TypeOrigin.IsMicrosoftExtension(owner))
        {
            return false;
        }

        var getsGrain = callee.GetParameters()
            .Any(static each => each.ParameterType == typeof(IGrainContext) || each.ParameterType.IsAssignableTo(typeof(IGrainBase)));
        return getsGrain || !callee.IsSpecialName;
    }

    /// <summary>Each byte is tried as an instruction. A false find only makes a grain deactivate.</summary>
    private static IEnumerable<MethodBase> ListCalls(ConstructorInfo constructor)
    {
        var code = constructor.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at + sizeof(int) < code.Length; at++)
        {
            var isCall = code[at] == OpCodes.Call.Value || code[at] == OpCodes.Callvirt.Value || code[at] == OpCodes.Newobj.Value;
            if (isCall && TryResolve(constructor, BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at + 1))) is { } callee)
            {
                yield return callee;
            }
        }
    }

    private static MethodBase? TryResolve(ConstructorInfo caller, int token)
    {
        try
        {
            var owner = caller.DeclaringType!;
            return caller.Module.ResolveMethod(token, owner.GetGenericArguments(), genericMethodArguments: null);
        }
        catch (Exception e) when (e is ArgumentException or BadImageFormatException)
        {
            return null;
        }
    }
}
