using System.Reflection;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads the declaration of a grain class.</summary>
internal static class ClassParts
{
    /// <summary>Gets a class and its bases, up to <see cref="Grain"/> or <see cref="Grain{TGrainState}"/>.</summary>
    public static IEnumerable<Type> OwnLevelsOf(Type type) => LevelsOf(type).Where(static level => !TypeOrigin.IsPlatform(level));

    public static IEnumerable<ParameterInfo> ParametersOf(Type type) => type.GetConstructors().SelectMany(static each => each.GetParameters());

    /// <summary>Gets the type argument of <see cref="Grain{TGrainState}"/>, or null if the class has another base.</summary>
    public static Type? InheritedStateOf(Type type) =>
        LevelsOf(type).FirstOrDefault(static level => level.IsGenericType && level.GetGenericTypeDefinition() == typeof(Grain<>))?.GenericTypeArguments[0];

    public static bool IsPersistentState(ParameterInfo parameter) => parameter.IsDefined(typeof(PersistentStateAttribute), inherit: true);

    /// <summary>Whether Orleans fills a parameter by its attribute, and not from the container.</summary>
    public static bool IsFacet(ParameterInfo parameter) =>
        parameter.CustomAttributes.Any(static attribute => attribute.AttributeType.IsAssignableTo(typeof(IFacetMetadata)));

    private static IEnumerable<Type> LevelsOf(Type type)
    {
        for (var level = type; level is not null; level = level.BaseType)
        {
            yield return level;
        }
    }
}
