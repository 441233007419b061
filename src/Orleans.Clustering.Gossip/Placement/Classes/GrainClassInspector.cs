using System.Reflection;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads the declaration of a grain class.</summary>
internal static class GrainClassInspector
{
    /// <summary>Gets a class and its bases, up to <see cref="Grain"/> or <see cref="Grain{TGrainState}"/>.</summary>
    public static IEnumerable<Type> OwnLevelsOf(Type type) => LevelsOf(type).Where(static level => !TypeOrigin.IsPlatform(level));

    public static IEnumerable<ParameterInfo> ParametersOf(Type type) => type.GetConstructors().SelectMany(static each => each.GetParameters());

    /// <summary>Gets the type argument of <see cref="Grain{TGrainState}"/>, or null if the class has another base.</summary>
    public static Type? InheritedStateOf(Type type) =>
        LevelsOf(type).FirstOrDefault(static level => level.IsGenericType && level.GetGenericTypeDefinition() == typeof(Grain<>))?.GenericTypeArguments[0];

    public static bool IsPersistentState(ParameterInfo parameter) => parameter.IsDefined(typeof(PersistentStateAttribute), inherit: true);

    /// <summary>Orleans' own classes implement the interface for its rebalancer. The application has not asked for that.</summary>
    public static bool AsksForMigration(Type type) =>
        FindImplementer(type, typeof(IGrainMigrationParticipant), nameof(IGrainMigrationParticipant.OnDehydrate)) is { } author
        && !TypeOrigin.IsOrleans(author);

    /// <summary>Whether a class has an <c>OnActivateAsync</c>, or takes part in the grain's lifecycle. Such code may call other grains.</summary>
    public static bool HasActivationCode(Type type)
    {
        Type?[] authors =
        [
            FindImplementer(type, typeof(IGrainBase), nameof(IGrainBase.OnActivateAsync)),
            FindImplementer(type, typeof(ILifecycleParticipant<IGrainLifecycle>), nameof(ILifecycleParticipant<>.Participate)),
        ];
        return authors.Any(static author => author is not null && !TypeOrigin.IsPlatform(author));
    }

    /// <summary>Finds the type that has the body of an interface's method. Null if the class lacks the interface.</summary>
    private static Type? FindImplementer(Type type, Type contract, string method)
    {
        if (!type.IsAssignableTo(contract))
        {
            return null;
        }

        var map = type.GetInterfaceMap(contract);
        var index = Array.FindIndex(map.InterfaceMethods, each => each.Name == method);
        return map.TargetMethods[index].DeclaringType;
    }

    private static IEnumerable<Type> LevelsOf(Type type)
    {
        for (var level = type; level is not null; level = level.BaseType)
        {
            yield return level;
        }
    }
}
