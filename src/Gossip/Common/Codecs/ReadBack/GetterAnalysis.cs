using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>Finds the getters that show or fill a field, by their IL.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A getter that was removed by trimming fills nothing.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "As above.")]
internal static class GetterAnalysis
{
    /// <summary>Whether an ignored property returns a field, and no public property that is not ignored uses it.</summary>
    public static bool IsShownOnlyByIgnored(FieldInfo field, PropertyInfo[] properties)
    {
        var byExclusion =
            properties.Where(static property => property.CanRead).ToLookup(SerializerAttributes.IsExcluded, static property => property.GetMethod!);
        return byExclusion[true].Any(getter => Returns(getter, field))
            && !byExclusion[false].Where(static getter => getter.IsPublic).SelectMany(Instruction.AllOf).Any(step => step.Names(field));
    }

    /// <summary>
    /// Gets what may have filled a cache: the getters that a serializer runs, and each other getter, hash code or text that assigns the field.
    /// </summary>
    public static MethodInfo[] FillersOf(FieldInfo field, Type owner)
    {
        var properties = owner.GetProperties(ValueLayout.Declared & ~BindingFlags.DeclaredOnly).Union(field.DeclaringType!.GetProperties(ValueLayout.Declared));
        var serialized =
            owner.GetProperties().Where(static property => !SerializerAttributes.IsExcluded(property)).Select(static property => property.GetGetMethod());
        var assigning = properties.Select(static property => property.GetMethod)
            .Append(owner.GetMethod(nameof(GetHashCode), []))
            .Append(owner.GetMethod(nameof(ToString), []))
            .OfType<MethodInfo>()
            .Where(static method => !method.IsDefined(typeof(CompilerGeneratedAttribute))) // those of a record follow each reference, also in a cycle
            .Where(method => Assigns(method, field, visited: []));
        return [.. serialized.OfType<MethodInfo>().Union(assigning).Where(CanBeInvoked)];
    }

    /// <summary>Whether a getter only returns a field, or a read-only view of it.</summary>
    public static bool Returns(MethodInfo getter, FieldInfo field)
    {
        var named = Instruction.AllOf(getter).FindAll(static step => step.Member is { Name: not nameof(List<>.AsReadOnly) });
        return named is [var only] && only.Names(field);
    }

    private static bool CanBeInvoked(MethodInfo method) => method is { IsStatic: false, ReturnType.IsByRefLike: false } && method.GetParameters() is [];

    private static bool Assigns(MethodBase method, FieldInfo field, HashSet<MethodBase> visited)
    {
        if (method.DeclaringType?.IsAssignableTo(field.DeclaringType) != true || !visited.Add(method))
        {
            return false;
        }

        return Instruction.AllOf(method).Exists(step => step switch
        {
            { Name: "stfld" or "ldflda" } => step.Names(field),
            { Member: MethodInfo called } => Assigns(called, field, visited),
            _ => false,
        });
    }
}
